// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { expect, test } from "vitest";
import { runProgram } from "../../../src/cli/program.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { listArchive } from "../../../src/recovery/files/index.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { MemoryTerminal, runCtl } from "../commands/run-ctl.ts";
import {
  archivedMember,
  connected,
  PATIENCE,
  snapshot,
  timeBetweenWrites,
} from "./archived-member.ts";

const TIME = / ?\d{4}-\d\d-\d\d \d\d:\d\d:\d\d( or earlier)? ?/g;

/** Revisions 2 to 7, each in a segment of its own, compacted. `times[R]` is shortly after revision R. */
async function sixWrites(...flags: readonly string[]) {
  const member = await archivedMember(...flags);
  const times: string[] = [];
  const lines = [
    "put /p/a 1",
    "put /p/b 1",
    "put /p/a 2",
    "del /p/b",
    "put /other 1",
    "put /p/a 3",
  ];
  for (const [at, line] of lines.entries()) {
    await member.ctl(...line.split(" "));
    await member.archived(at + 2);
    times[at + 2] = await timeBetweenWrites();
  }
  await member.ctl("compaction", "7");
  const read = (line: string) => runCtl([...line.split(" "), "--from", member.directory]);
  return { ...member, times, read };
}

const segmentOf = (directory: string, wanted: number): string =>
  listArchive(new NodeDisk(), join(directory, "archive")).find(
    ({ revision }) => revision === wanted,
  )?.path ?? expect.unreachable();

test("each reader reaches any archived revision or time without a cluster", async () => {
  const { stop, read, times } = await sixWrites();
  await stop();
  const outputs: Record<string, string> = {
    "get /p/a": "/p/a\n3\n",
    "get --prefix /p/ --rev 3": "/p/a\n1\n/p/b\n1\n",
    [`get --prefix /p/ --at ${times[4]} --print-value-only`]: "2\n1\n",
    "get /p/b --at 5": "",
    "ls /p/ --rev 4": "/p/a\n/p/b\n",
    [`ls / --at ${times[5]}`]: "/p/\n",
    "dump /p/ --rev 2": '{"key":"/p/a","value":"1"}\n',
    "diff /p/ --from-rev 3 --to-rev 5":
      "~ /p/a\n- /p/b\n0 added, 1 changed, 1 deleted from revision 3 to 5\n",
    [`diff --at ${times[5]} --until ${times[6]}`]:
      "+ /other\n1 added, 0 changed, 0 deleted from revision 5 to 6\n",
    "diff /p/ --until latest": "+ /p/a\n1 added, 0 changed, 0 deleted from revision 1 to 7\n",
  };
  for (const [line, stdout] of Object.entries(outputs))
    expect.soft(await read(line), line).toMatchObject({ code: 0, stdout });

  expect((await read("history /p/b")).stdout.replace(TIME, "")).toMatch(
    /^revision 3, version 1,\n1\nrevision 5, deleted,\nread the archive from revision 1 to revision 7 /,
  );
  const period = await read(`history --prefix /p/ --since ${times[3]} --until 6 -w json`);
  const changes = period.stdout.match(/.+/g)?.map((line) => JSON.parse(line));
  expect(changes).toMatchObject([
    { key: "/p/a", revision: 4, change: "changed" },
    { key: "/p/b", revision: 5, change: "deleted" },
  ]);
  for (const { revision, time } of changes ?? [])
    expect([times[revision - 1], time, times[revision]]).toEqual(
      [time, ...times.slice(revision - 1, revision + 1)].sort(),
    );
  expect(
    (await read("history --prefix / --match */a --since 4 --values")).stdout.replace(TIME, ""),
  ).toMatch(/^7 {2}changed {2}\/p\/a\n3\nread /);
  expect(await read("get /p/a --rev 8")).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/cannot read revision 8: .* point is revision 7 /),
  });
});

test("diff --at is exact, and uses a backup only if there is no archive", async () => {
  const { ctl, directory, times } = await sixWrites();
  const diff = (time = "") => ctl("diff", "/p/", "--from", directory, "--at", time);
  expect(await diff(times[3])).toMatchObject({
    stdout: "~ /p/a\n- /p/b\n0 added, 1 changed, 1 deleted from revision 3 to 7\n",
  });
  expect(await diff("2999-01-01")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("the nearest recoverable point is revision 7 "),
  });
  writeFileSync(segmentOf(directory, 2), "corrupt");
  expect(await diff(times[3])).toMatchObject({
    code: 1,
    stdout: "",
    stderr: expect.stringContaining("is corrupt"),
  });
  rmSync(join(directory, "archive"), { recursive: true });
  expect(await diff(times[3])).toMatchObject({ code: 0, stderr: "" });
});

test("history continues after a gap or a corrupt segment, and says what it lacks", async () => {
  const first = await sixWrites();
  const { directory, read } = first;
  await first.stop();
  const second = await connected(
    ...first.archiving,
    `--data-dir=${first.dataDir}`,
    "--backup-interval=1s",
  );
  const newest = async () =>
    JSON.parse((await snapshot("list", directory, "-w", "json")).stdout)[0];
  await expect.poll(newest, PATIENCE).toMatchObject({ revision: 7 });
  await first.archived(await second.etcd.put("/p/a", "4"));
  await second.stop();
  const revisions = ({ stdout }: { stdout: string }) => stdout.match(/(?<=^revision )\d+/gm);
  const segment = segmentOf(directory, 4);

  writeFileSync(segment, "corrupt");
  const corrupt = await read("history /p/a");
  expect([corrupt.code, revisions(corrupt)]).toEqual([7, ["2", "7", "8"]]);
  expect(corrupt.stderr).toMatch(/^Incomplete: .* are unknown: .* is corrupt/);
  rmSync(segment);
  const gap = await read("history /p/a");
  expect([gap.code, revisions(gap)]).toEqual([7, ["2", "7", "8"]]);
  expect(gap.stderr).toMatch(
    /^Incomplete: the changes in revisions 4 to 7 are unknown: the archive has a gap/,
  );
  expect((await read("history /p/b")).stderr).toContain("the key was deleted in those revisions");
  expect((await read("history --prefix /p/ --since 5")).stderr).toContain(
    "the list begins after revision 7",
  );
});

test("a period that begins before the cluster's first write is complete", async () => {
  const { stop, read } = await sixWrites();
  await stop();
  const { code, stdout, stderr } = await read("history --prefix /p/ --since 1h");
  expect([code, stderr]).toEqual([0, ""]);
  expect(stdout.match(/^\d+/gm)).toEqual(["2", "3", "4", "5", "7"]);
});

test("an archive that is missing or encrypted gives its cause, and an undo changes nothing", async () => {
  const [identity, file] = [await generateX25519Identity(), join(tempDir(), "identity")];
  writeFileSync(file, identity);
  const member = await archivedMember(`--backup-recipients=${await identityToRecipient(identity)}`);
  const good = await member.etcd.put("/p/a", "1");
  await member.archived(await member.etcd.put("/p/a", "bad"));
  const undo = `undo --prefix /p/ --to ${good} --dry-run --from ${member.directory}`;
  expect(await member.ctl(...undo.split(" "))).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/set --identity.* omit --from/),
  });
  await member.ctl("compaction", `${good + 1}`);
  const lines = [
    "get /p/a",
    "ls",
    "dump",
    "history /p/a",
    "diff --from-rev 2",
    `undo --prefix /p/ --to ${good} --yes`,
  ];
  for (const words of lines.map((line) => line.split(" "))) {
    const missing = await member.ctl(...words, "--from", join(tempDir(), "typo"));
    expect([missing.code, missing.stderr]).toEqual([1, expect.stringContaining("not a directory")]);
    const locked = await member.ctl(...words, "--from", member.directory);
    expect([locked.code, locked.stderr]).toEqual([1, expect.stringContaining("set --identity")]);
  }
  expect(await member.values("/p/")).toBe("/p/a=bad");
  const opened = await member.ctl(
    "get",
    "/p/a",
    `--rev=${good}`,
    "--from",
    member.directory,
    "--identity",
    file,
  );
  expect(opened.stdout).toBe("/p/a\n1\n");
});

test("keys and values stay text on a terminal, and a closed pipe leaves no store", async () => {
  const { etcd, directory, archived } = await archivedMember();
  await archived(await etcd.put("/p/\x1b]0;x\x07", "\x1b[2J".repeat(100_000)));
  const terminal = new MemoryTerminal();
  terminal.outIsTerminal = () => true;
  const words = ["history", "--prefix", "/p/", "--values", "--from", directory];
  expect(await runProgram(ctlProgram, words, { environment: { NO_COLOR: "1" }, terminal })).toBe(0);
  expect(terminal.stdout).toContain("/p/\\x1b]0;x\\a");
  expect(terminal.stdout).not.toContain("\x1b");

  const [node = "", program = ""] = etcdxCommand().words;
  const temporary = tempDir();
  const child = spawn(node, [program, "ctl", ...words], {
    env: { ...process.env, TMPDIR: temporary },
  });
  child.stdout.destroy();
  expect([(await once(child, "close"))[0], readdirSync(temporary)]).toEqual([141, []]);
});

test.each([
  ["get a --at 5m", "--at needs --from"],
  ["ls --from=", "--from is empty"],
  ["dump --from d --snapshot f", "--snapshot cannot be combined with --from"],
  ["get a --from d --at 5m --rev 3", "only one of --at and --rev"],
  ["get a --from d --consistency s", "--consistency cannot be combined with --from"],
  ["history a --match b", "--match needs --prefix"],
  ["history a --since 5 --until 5", "--until must be after --since"],
  ["diff --from-rev 3 --until 5", "--until needs --from"],
])("%s is rejected", async (line, text) => {
  const { code, stderr } = await runCtl(line.split(" "));
  expect([code, stderr]).toEqual([128, expect.stringContaining(text)]);
});
