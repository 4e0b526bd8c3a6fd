// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

/**
 * The commands that etcdctl does not have, on the same history in our server and in the genuine
 * one: both must produce the transcript in key-commands.txt.
 *
 * After an intended change: `GOLDEN=write vitest run test/integration/commands/key-commands.test.ts`, then check
 * the diff.
 */
import { spawn } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ActivityService } from "../../../src/api/gen/etcdx.ts";
import { ownProgram } from "../../../src/cli/own-program.ts";
import { Client } from "../../../src/client/index.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand, genuineCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { type Outcome, type RunOptions, runOwn } from "./run-ctl.ts";
import { Typist } from "./typist.ts";

const golden = join(import.meta.dirname, "key-commands.txt");
const writes = process.env["GOLDEN"] === "write";
const program = ownProgram(ctlProgram, "etcdx ctl");
const bin = join(import.meta.dirname, "../../../bin");
const fixture = join(import.meta.dirname, "../../support/fixtures/kubernetes-0.37.4/objects.json");
const [pod] = JSON.parse(readFileSync(fixture, "utf8")) as [{ readonly stored: string }];

/** Writes with one revision each, starting at 2. */
const history: readonly (readonly [words: string, stdin?: string])[] = [
  ["put /app/db/host one"],
  ["put /app/db/port 5432"],
  ["put /app/web/host two"],
  ["put /apple red"],
  ["put /app/db/host three"],
  ["put bytes", "\x00\xff\x1b[31m"],
  ["put /registry/pods/default/web", Buffer.from(pod.stored, "base64").toString("latin1")],
  ["put /app/gone soon"],
  ["del /app/gone"],
];

/** `@` stands for a snapshot of this history, taken before the lines from the mark on. */
const lines: readonly string[] = [
  "ls",
  "ls /app/",
  "ls /app/db/ -w json",
  "ls -w yaml",
  "ls -w table",
  "ls a b",
  "tree",
  "tree /app --depth 1",
  "tree nothing",
  "du /app",
  "du --depth 2 -w json",
  "du /app --depth 0",
  "history /app/db/host",
  "history /app/gone -w json",
  "history nothing",
  "diff",
  "diff --from-rev 3 --since 10m",
  "diff --since 1w",
  "diff --from-rev 3",
  "diff /app --from-rev 3 --to-rev 6 --values",
  "diff /app --from-rev 9 -w yaml",
  "diff /registry --from-rev 7 --decode k8s -w json",
  "history /registry/pods/default/web --decode k8s -w yaml",
  "ls --hex",
  "del /app/db --prefix --dry-run",
  "del /app/db /app/e --dry-run --range -w json",
  "dump",
  "dump /app --rev 4",
  "dump -w fields",
  "get /app/db/host -w yaml",
  "get bytes -w yaml",
  "get /registry/pods/default/web --decode k8s --print-value-only",
  "get /registry/pods/default/web --decode k8s -w json",
  "get /registry/pods/default/web --decode k8s -w yaml",
  "get /app --decode other",
  "put /app/new yes",
  "del /apple",
  "ls --snapshot @",
  "du /app --snapshot @",
  "tree /app --snapshot @",
  "get /app --prefix --snapshot @",
  "get /app --prefix --snapshot @ --sort-by MODIFY --order DESCEND --limit 2 -w fields",
  "get /app --prefix --snapshot @ --rev 4 --keys-only",
  "get /app --prefix --snapshot @ --rev 99",
  "get /app --prefix --snapshot @ --stream",
  "dump /app --snapshot @ --rev 3",
  "diff --snapshot @",
  "diff --snapshot @ --from-rev 3 --to-rev 5",
  "diff --snapshot @ --at 2027-02-02",
  "diff --from @/.. --at 2027-02-02",
  "diff --from @/.. --at 2027-01-30",
  "ls --snapshot /no/such/file",
  "compaction 7",
  "history /app/db/host",
  "diff --from-rev 3",
];

function runOn(server: ServerProcess, line: string, options: RunOptions = {}): Promise<Outcome> {
  const words = line.split(" ");
  return runOwn(program, ["--endpoints", server.endpoint, ...words], options);
}

function masked(text: string, server: ServerProcess, snapshot: string): string {
  return (
    text
      .replaceAll(snapshot, "@")
      .replaceAll(server.endpoint, "<endpoint>")
      .replace(/^.*"msg":"retrying of unary invoker failed".*\n/gm, "")
      // Only our members know it.
      .replace(/,"time":"[^"]+\.000Z"|^ *time: .*\.000Z"?\n/gm, "")
      .replace(/(cluster_id"?: ?|member_id"?: ?)\d+/g, "$1<id>")
      .replace(/("raft_term"|raft_term|"RaftTerm" ): ?\d+/g, "$1: <term>")
  );
}

const commands = [etcdxCommand(), genuineCommand()].filter((command) => command !== undefined);
orLeftOut(commands.length === 2, "genuine etcd is not built: npm run interop:build");

describe.each(commands)("on $name", (command) => {
  let server: ServerProcess;

  beforeAll(async () => {
    server = await ServerProcess.start(command);
    for (const [line, stdin] of history) {
      const outcome = await runOn(server, line, stdin === undefined ? {} : { stdin });
      expect(outcome.code).toBe(0);
    }
  });
  afterAll(() => server.dispose());

  test("changes since a time, as far as members know when revisions came", async () => {
    const { code, stderr } = await runOn(server, "diff --since 2020-01-31");
    expect(code).toBe(1);
    if (command.name !== "etcdx") {
      expect(stderr).toContain("Go etcd does not keep the times of revisions; use --from-rev");
      return;
    }
    const since = /only since (\S+); use --from-rev/.exec(stderr)?.[1] ?? "";
    const { stdout } = await runOn(server, `diff --since ${since}`);
    const from = Number(/ from revision (\d+) to 10\n/.exec(stdout)?.[1]);
    const client = new Client({ endpoints: [server.endpoint] });
    const revisions = [from, from + 1, 2, 6];
    const { timesMs } = await client.call(ActivityService.times, { revisions });
    client.close();
    const [last = 0, next = 0, ...times] = timesMs;
    expect(last).toBeLessThan(Date.parse(since));
    expect(next || Number.POSITIVE_INFINITY).toBeGreaterThanOrEqual(Date.parse(since));
    const versions = (await runOn(server, "history /app/db/host -w json")).stdout
      .trim()
      .split("\n");
    expect(versions.map((line) => Date.parse(JSON.parse(line).time))).toEqual(times);
  });

  test("the commands lead to the transcript", async () => {
    // Named like a regular backup.
    const snapshot = join(tempDir(), "etcd-2027-01-31T235959Z.db");
    expect((await runOn(server, `snapshot save ${snapshot}`)).code).toBe(0);
    let transcript = "";
    for (const line of lines) {
      const { code, stdout, stderr } = await runOn(server, line.replace("@", snapshot));
      // Only etcdx knows the times of revisions.
      const output = masked(stdout + stderr, server, snapshot).replace(
        /^(revision \d+, .*), \d{4}-.*$/gm,
        "$1",
      );
      transcript += `$ ${line}\n${output}${code === 0 ? "" : `exit ${code}\n`}\n`;
    }
    if (writes) writeFileSync(golden, transcript, "latin1");
    expect(transcript).toBe(readFileSync(golden, "latin1"));
  });

  test("what was dumped can be loaded, again and again", async () => {
    const before = await runOn(server, "dump");
    await runOn(server, "del  --from-key");
    const stdin = before.stdout;
    const count = stdin.split("\n").length - 1;
    const first = await runOn(server, "load", { stdin });
    expect(first.stdout).toBe(`${count} keys written, 0 unchanged\n`);
    const second = await runOn(server, "load -w json --max-txn-ops 2", { stdin });
    expect(JSON.parse(second.stdout)).toEqual({
      written: 0,
      unchanged: count,
      leases_left_out: 0,
    });
    expect((await runOn(server, "dump")).stdout).toBe(stdin);
    const many = Array.from({ length: 300 }, (_, at) => `{"key":"/many/${at}","value":"${at}"}\n`);
    const loaded = await runOn(server, "load", { stdin: many.join("") });
    expect(loaded.stdout).toBe("300 keys written, 0 unchanged\n");
    const twice = '{"key":"/twice","value":"1"}\n{"key":"/twice","value":"2"}';
    await runOn(server, "load", { stdin: twice });
    expect((await runOn(server, "get /twice --print-value-only")).stdout).toBe("2\n");
    const broken = await runOn(server, "load", { stdin: `${stdin}no json` });
    expect(broken.code).toBe(1);
    expect(broken.stderr).toContain(`line ${count + 1}: invalid JSON`);
  });

  test("an edited value is written, and keeps its lease", async () => {
    await runOn(server, "put /edited old");
    const lease = /lease (\w+)/.exec((await runOn(server, "lease grant 600")).stdout)?.[1] ?? "";
    await runOn(server, `put /edited old --lease ${lease}`);
    const environment = { EDITOR: "sed -i s/old/new/" };
    expect((await runOn(server, "edit /edited", { environment })).stdout).toBe("OK\n");
    const found = await runOn(server, "get /edited -w fields --hex");
    expect(found.stdout).toContain('"Value" : "new"');
    expect(found.stdout).toContain(`"Lease" : ${lease}`);
    const same = await runOn(server, "edit /edited", { environment });
    expect(same.stdout).toBe("no changes\n");
    // An editor that leaves a new key without a value creates no key.
    const left = await runOn(server, "edit /none -w json", { environment: { EDITOR: "true" } });
    expect(JSON.parse(left.stdout)).toEqual({ key: "/none", changed: false });
  });

  test("an edited text survives that somebody else was faster", async () => {
    await runOn(server, "put /edited old");
    const ctl = `${process.execPath} ${join(bin, "etcdctl")} --endpoints ${server.endpoint}`;
    const environment = { EDITOR: `${ctl} put /edited theirs > /dev/null && echo mine >` };
    const { code, stderr } = await runOn(server, "edit /edited", { environment });
    expect(code).toBe(1);
    const file = /changed by another client; your edits are in (\S+)/.exec(stderr)?.[1];
    expect(readFileSync(file ?? "", "utf8")).toBe("mine\n");
    rmSync(dirname(file ?? ""), { recursive: true });
    expect((await runOn(server, "get /edited --print-value-only")).stdout).toBe("theirs\n");
  });

  test("a watch says when a change arrived", async () => {
    await runOn(server, "put /watched now");
    const words = ["ctl", "--endpoints", server.endpoint, "watch", "/watched", "--timestamps"];
    const typist = new Typist(
      spawn(process.execPath, [join(bin, "etcdx"), ...words, "--rev", "8"]),
    );
    await typist.until("\nnow\n");
    const { stdout } = await typist.end("SIGINT");
    expect(stdout).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z PUT\n\/watched\nnow\n$/);
  });

  test("who may not read hears so from each command in the same words", async () => {
    for (const line of ["user add root:r", "user grant-role root root", "user add u:u"]) {
      await runOn(server, line);
    }
    await runOn(server, "auth enable");
    for (const line of ["ls", "du", "dump", "history /a", "diff --from-rev 2"]) {
      const { stderr } = await runOn(server, `${line} --user u:u`);
      expect(stderr, line).toMatch(/^Error: etcdserver: permission denied$/m);
    }
    await runOn(server, "auth disable --user root:r");
  });
});
