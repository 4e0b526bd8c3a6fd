// SPDX-License-Identifier: Apache-2.0

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { KVService } from "../../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../../support/harness/cluster.ts";
import { etcdxCommand } from "../../../support/harness/server-command.ts";
import { editedKey, foundKeys, manyKeys, oddNames } from "./key-steps.ts";
import { ended, kill, type Step, start } from "./session.ts";

const QUIET_MS = 60_000;
/** Enough for all the time until the load is on the screen. */
const BUSY_PUTS = 5000;
/** A shell's exit code for a suspended program. */
const STOPPED = 148;
// On a signal, throws an error outside of React, where nothing catches it.
const FAILING = `process.on("SIGUSR2",()=>setImmediate(()=>{throw new Error("on purpose")}))`;
const COLOURS = /\[(?:\d+;)*(?:[34][0-7]|9[0-7]|10[0-7])m/;

const firstScreen: Step = async (stage) => {
  await start(stage);
  const lines = stage.tmux.text().trimEnd().split("\n");
  assert.match(lines[0] ?? "", /^ HEALTHY {2}3\/3 up, tolerates 1 failure/);
  assert.equal(lines.length, 24);
  assert.match(lines[23] ?? "", /q quit$/);
};

const quiet: Step = async ({ cluster }) => {
  const before = await cluster.status(0);
  await delay(QUIET_MS);
  assert.equal((await cluster.status(0)).raftIndex, before.raftIndex);
};

const typedTogether: Step = async ({ tmux }) => {
  tmux.type("jj");
  await tmux.until(/^ > n3/m);
  tmux.type("g");
  await tmux.until(/^ > n1/m);
};

const sizes: Step = async ({ tmux }) => {
  // Without what changes over time: numbers, bars, and the label that a chart gets once it is wide enough.
  const shape = (text: string): string =>
    text
      .replace(/[\d.,]+/g, "0")
      .replace(/ +|[▁-█]/g, "")
      .replace(/(?:0(?:min|s))+ago/g, "");
  const first = shape(tmux.text());
  tmux.resize({ columns: 200, rows: 50 });
  await tmux.until("Peer URLs");
  tmux.resize({ columns: 30, rows: 5 });
  await tmux.until("top needs 60 × 16");
  tmux.resize({ columns: 80, rows: 24 });
  await tmux.until("q quit");
  assert.equal(shape(tmux.text()), first);
};

const commands: Step = async ({ tmux }) => {
  tmux.type(":show lea");
  await tmux.until(/^ > 3 +show Leases/m);
  tmux.press("Enter");
  await tmux.until(/^ LEASES/m);
  tmux.click("5 Users");
  await tmux.until(/^ USERS AND ROLES/m);
};

const endings: Step = async (stage) => {
  const { tmux } = stage;
  tmux.type("q");
  await ended(stage, 0);
  await start(stage);
  tmux.press("C-c");
  await ended(stage, 0);
  for (const [signal, code] of [
    ["SIGTERM", 143],
    ["SIGHUP", 129],
  ] as const) {
    await start(stage);
    kill(stage, signal);
    await ended(stage, code);
  }
};

const failure: Step = async (stage) => {
  const { dir } = stage.tmux;
  writeFileSync(join(dir, "fail.mjs"), FAILING);
  await start(stage, `TMPDIR=${dir} NODE_OPTIONS=--import=${dir}/fail.mjs`);
  kill(stage, "SIGUSR2");
  // The terminal wraps long lines, and tmux drops a space at the end of one.
  const text = (await ended(stage, 1)).replace(/\s/g, "");
  const details = /Error:topfailed:onpurpose;see(\S+)fordetails/.exec(text)?.[1];
  assert.ok(details !== undefined, text);
  assert.match(readFileSync(details, "utf8"), /^Error: on purpose\n {4}at /);
};

const suspended: Step = async (stage) => {
  const { tmux } = stage;
  await start(stage, "");
  tmux.press("C-z");
  await ended(stage, STOPPED);
  tmux.command("echo $((40 + 2))");
  await tmux.until(/^42$/m);
  tmux.command("fg");
  await tmux.until(/^ HEALTHY/);
  tmux.type("q");
  await tmux.until(/^\$$/m);
  assert.equal(tmux.flags(), "0 1");
};

const colours: Step = async (stage) => {
  const { tmux } = stage;
  for (const [setting, isColoured] of [
    ["", true],
    ["NO_COLOR=1", false],
    ["TERM=dumb", false],
    ["CI=true NO_COLOR=1", false],
  ] as const) {
    tmux.forgetRaw();
    await start(stage, setting);
    assert.equal(COLOURS.test(await tmux.rawUntil("3/3 up")), isColoured, setting);
    tmux.type("q");
    await ended(stage, 0);
    await tmux.rawUntil("code 0");
  }
};

const stopped: Step = async (stage) => {
  const { tmux, cluster } = stage;
  await start(stage);
  const first = await cluster.leader();
  await cluster.kill(first);
  await tmux.until(/^ DEGRADED {2}2\/3 up/);
  const { name } = cluster.member(first);
  tmux.type(`g${"j".repeat(first)}`);
  await tmux.until(new RegExp(`^ > ${name} +no answer for `, "m"));
  await tmux.until("It is down: start it.");
  await tmux.until("etcdx ctl endpoint status -w table --endpoints=http");
  await tmux.until("is the leader, was");
  await cluster.kill(await cluster.leader());
  await tmux.until(/^ NO QUORUM {2}1\/3 up/);
  const text = await tmux.until(/^.{3}n\d +no leader/m);
  assert.equal(text.match(/^.{3}n\d +no answer for /gm)?.length, 2);
  tmux.type("q");
  await ended(stage, 0);
};

/** Members of etcd tell neither their load nor the times of revisions. */
const ownMember: Step = async ({ tmux }) => {
  const command = etcdxCommand();
  assert.ok(command);
  const cluster = await TestCluster.start([command], join(tmux.dir, "own"));
  const stage = { tmux, cluster };
  const put = (key: string, value: string) =>
    cluster.ask(0, (client) =>
      client.unary(KVService.put, { key: Buffer.from(key), value: Buffer.from(value) }),
    );
  try {
    for (const value of ["one", "two"]) await put("greeting", value);
    await start(stage);
    tmux.type("6");
    const busy = /^ busy\/ .*█/m;
    for (let puts = 0; puts < BUSY_PUTS && !busy.test(tmux.text()); puts++) {
      await put("busy/key", "");
    }
    await tmux.until(busy);
    tmux.type("2");
    await tmux.until(/^ {3}greeting /m);
    tmux.type("jh");
    await tmux.until(/^ > \d\d:\d\d:\d\d +3 {2}version 2, 3 B/m);
    tmux.type("q");
    await ended(stage, 0);
  } finally {
    await cluster.dispose();
  }
};

/** The order matters: most steps start in the state that the previous one left. */
export const steps: Readonly<Record<string, Step>> = {
  "the first screen answers the question": firstScreen,
  "a quiet cluster stays quiet": quiet,
  "keys that are typed together count one by one": typedTogether,
  "the screen follows the size of the terminal": sizes,
  "names stay text": oddNames,
  "a folder of 100,000 keys, and 250 folders": manyKeys,
  "keys are filtered, sorted and copied": foundKeys,
  "commands are found by what they do, and clicked": commands,
  "whatever ends it gives the terminal back": endings,
  "a failure is one line": failure,
  "it can be suspended": suspended,
  "colours can be switched off": colours,
  "a key is edited, and its first version brought back": editedKey,
  "members that stop": stopped,
  "a member of etcdx tells its load and its times": ownMember,
};
