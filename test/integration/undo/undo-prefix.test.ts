// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery

import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { LockService } from "../../../src/api/gen/v3lockpb.ts";
import { GrpcCode } from "../../../src/api/rpc-errors.ts";
import { runProgram } from "../../../src/cli/program.ts";
import { Client } from "../../../src/client/index.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { backupsAmong } from "../../../src/recovery/files/index.ts";
import { watchPast } from "../../../src/recovery/history/past.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { archivedMember, connected, PATIENCE } from "../backups/archived-member.ts";
import { MemoryTerminal, runOwn } from "../commands/run-ctl.ts";

type Member = Awaited<ReturnType<typeof connected>>;

/** Runs commands that must succeed; returns the output of the last. */
async function all({ ctl }: Member, ...lines: readonly string[]): Promise<string> {
  let output = "";
  for (const line of lines) {
    const { code, stdout, stderr } = await ctl(...line.split(" "));
    expect(code, `${line}: ${stderr}`).toBe(0);
    output = stdout;
  }
  return output;
}

const grant = async (member: Member) => (await all(member, "lease grant 600")).split(" ")[1];

test("a deleted and compacted prefix: one command finds who did it, one more brings it back", async () => {
  const log = join(tempDir(), "audit.log");
  const member = await archivedMember(`--audit-log=${log}`, "--bcrypt-cost=4");
  const [lock, live] = [await grant(member), await grant(member)];
  const keys = Array.from({ length: 18 }, (_, at) => `put /app/${at} old`);
  await all(
    member,
    ...keys,
    `put /app/lock held --lease=${lock}`,
    `put /app/live up --lease=${live}`,
  );
  await all(
    member,
    "put /app/1 new",
    "put /app/2 new",
    "put /app/added new",
    "del /app/3",
    "put /other 1",
  );
  const before = await member.values("/app/");
  await all(member, "user add root:pw", "user add ann:pw", "user grant-role ann root");
  await all(member, "user grant-role root root", "auth enable", "del --prefix /app/ --user=ann:pw");
  await all(member, "auth disable --user=root:pw", `lease revoke ${lock}`);
  const last = await member.etcd.put("/app/4", "written after");
  await all(member, `compaction ${last}`);
  await member.archived(last);

  const search = ["audit", "search", log, "--key=/app/7", "--op=delete", "-w", "json"];
  const found = await vi.waitFor(
    async () => JSON.parse((await runOwn(utilProgram, search)).stdout),
    PATIENCE,
  );
  expect(found).toMatchObject({ user: "ann", address: expect.stringContaining("127.0.0.1:") });
  expect(Date.parse(found.time)).toBeGreaterThan(Date.now() - 3_600_000);

  const undo = `undo --prefix /app/ --to ${found.revision - 1}`;
  expect((await member.ctl(...undo.split(" "))).stderr).toContain("has been compacted; the oldest");
  const output = await all(member, `${undo} --from ${member.directory} --yes`);
  expect(output).toContain(`keep    /app/4 (written at revision ${last})\n`);
  expect(output).toContain("skip    /app/lock (its lease has expired)\n");
  expect(output).toContain("Done: 18 restored, 0 deleted, 1 kept, 1 skipped\n");
  const expected = before
    .replace("/app/4=old", "/app/4=written after")
    .replace(" /app/lock=held", "");
  expect(await member.values("/app/")).toBe(expected);
  expect(await all(member, `lease timetolive ${live} --keys`)).toContain("[/app/live]");
  expect(await all(member, `${undo} --from ${member.directory}`)).toContain(
    "0 to restore, 0 to delete, 1 to keep",
  );

  const stranger = await connected("--initial-cluster-token=other");
  const { stderr } = await stranger.ctl(...undo.split(" "), "--from", member.directory, "--yes");
  expect([stderr.includes("but this is cluster"), await stranger.values("")]).toEqual([true, ""]);
});

test("from the cluster's history: only the first change is undone, unless --until is set", async () => {
  const member = await connected();
  await all(member, "put /p/a 1", "put /p/b 1", "put /p/c 1");
  await all(member, "put /p/a bad", "put /p/new bad", "del /p/b", "put /p/c later");
  const undo = "undo --prefix /p/ --to 4";
  const unconfirmed = await member.ctl(...undo.split(" "));
  expect(unconfirmed).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("confirm with --yes"),
  });
  expect(unconfirmed.stdout).toContain(
    "restore /p/a\nkeep    /p/b (deleted at revision 7)\nkeep    /p/c (written at revision 8)\n",
  );
  const planned = await all(member, `${undo} --until 7 --dry-run -w json`);
  expect(
    planned
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line).action),
  ).toEqual(["restore", "restore", "keep", "delete"]);
  expect(await member.values("/p/")).toBe("/p/a=bad /p/c=later /p/new=bad");
  // As after an interrupted run.
  await all(member, "put /p/a 1", `${undo} --until 7 --yes`);
  expect(await member.values("/p/")).toBe("/p/a=1 /p/b=1 /p/c=later");
  await all(member, `${undo} --until latest --yes`);
  expect(await member.values("/p/")).toBe("/p/a=1 /p/b=1 /p/c=1");
});

test("no lock is revived or taken away, while a registration with the same lease comes back", async () => {
  const member = await connected();
  const { etcd } = member;
  const [first, second] = [await grant(member), await grant(member)];
  const [released, held] = [`/p/lock/${first}`, `/p/lock/${second}`];
  const lock = (name: string, lease = "") =>
    etcd.client.call(LockService.lock, { name, lease: BigInt(`0x${lease}`) });
  const { key } = await lock("/p/lock", first);
  await all(member, `put /p/service up --lease=${first}`, "del --prefix /p/");
  await etcd.client.call(LockService.unlock, { key });
  await lock("/p/lock", second);
  const keys = async () => (await all(member, "get --prefix /p/ --keys-only")).match(/.+/g);

  const undo = "undo --prefix /p/ --to 3 --until latest --yes";
  const output = await all(member, `${undo} --drop-expired-leases`);
  expect(output).toContain(`skip    ${released} (a lock or election)\n`);
  expect(output).toContain(`restore /p/service (with lease ${first})\n`);
  expect(await keys()).toEqual([held, "/p/service"]);
  for (const line of [`undo ${released}`, `undo ${released} --rev 2`]) {
    const { code, stderr } = await member.ctl(...line.split(" "));
    expect([code, stderr]).toEqual([1, expect.stringContaining("--include-locks")]);
  }

  // A lock that is still held gets its lease back, or it would never end.
  await all(member, `put ${held} bad`, `undo ${held}`);
  const overwritten = await etcd.put(held, "bad");
  await all(member, `undo --prefix /p/ --to ${overwritten - 1} --yes`);
  expect(await all(member, `lease timetolive ${second} --keys`)).toContain(`[${held}]`);

  await all(member, `${undo} --include-locks`);
  expect(await keys()).toEqual([released, "/p/service"]);
});

test("--from uses the cluster's history for what is not archived yet, or says what to do", async () => {
  const member = await archivedMember();
  const copy = tempDir();
  for (const name of backupsAmong(readdirSync(member.directory)))
    cpSync(join(member.directory, name), join(copy, name));
  const good = await member.etcd.put("/p/a", "1");
  await member.etcd.put("/p/a", "bad");
  const undo = (from: string) => `undo --prefix /p/ --to ${good} --from ${from} --yes`;
  expect(await all(member, undo(tempDir()))).toContain("Done: 1 restored");
  expect(await all(member, undo(copy))).toContain("0 to restore");
  expect((await member.ctl(...undo(join(copy, "typo")).split(" "))).stderr).toContain(
    "is not a directory",
  );
  await all(member, `compaction ${good + 1}`);
  expect((await member.ctl(...undo(copy).split(" "))).stderr).toMatch(
    /has been compacted; .* ends at revision 1 .*: try again after the next one if the members have --archive/,
  );
});

test("the history of a member that is behind is not taken for the whole history", async () => {
  const [ahead, behind] = [await connected(), await connected()];
  await all(ahead, "put /p/a 1", "del /p/a");
  await all(behind, "put /p/a 1");
  const { client } = behind.etcd;
  vi.spyOn(client, "call").mockImplementation((...given) => ahead.etcd.client.call(...given));
  const history = watchPast(
    client,
    { key: "/p/a", startRevision: 2 },
    { deadlineMs: Date.now() + 500 },
  );
  await expect(Readable.from(history).toArray()).rejects.toMatchObject({
    code: GrpcCode.deadlineExceeded,
  });
});

test("a key whose lease the user may not use is skipped, and the others are restored", async () => {
  const member = await connected("--bcrypt-cost=4");
  const lease = await grant(member);
  await all(member, `put /p/a 1 --lease=${lease}`, `put /other 1 --lease=${lease}`, "put /p/b 1");
  await all(member, "del --prefix /p/", "user add root:pw", "user grant-role root root");
  await all(member, "role add p", "role grant-permission p --prefix readwrite /p/");
  await all(member, "user add ann:pw", "user grant-role ann p", "auth enable");
  const undo = "undo --prefix /p/ --to 4 --yes";
  const { code, stdout, stderr } = await member.ctl(...undo.split(" "), "--user=ann:pw");
  expect([code, stderr]).toEqual([7, expect.stringContaining("repeat this as root")]);
  expect(stdout).toMatch(/skip {4}\/p\/a \(permission denied.*\nDone: 1 restored/);
  await all(member, `${undo} --user=root:pw`);
  expect(await member.values("/p/", "--user=ann:pw")).toBe("/p/a=1 /p/b=1");
});

test("a time is pinned to a revision, and a closed terminal leaves no copy of the store", async () => {
  const member = await archivedMember();
  const good = await member.etcd.put("/p/a", "1");
  await member.archived(good);
  const time = new Date(Date.now() + 1);
  await vi.waitFor(() => expect(Date.now()).toBeGreaterThan(time.getTime()), PATIENCE);
  const bad = await member.etcd.put("/p/a", "bad");
  await member.archived(bad);
  await all(member, `compaction ${bad}`);
  const undo = `undo --prefix /p/ --from ${member.directory} --dry-run --to`;
  expect(await all(member, `${undo} ${time.toISOString()}`)).toContain(`use --to ${good} instead`);

  const temporary = tempDir();
  for (const name of ["TMPDIR", "TEMP"]) vi.stubEnv(name, temporary);
  const ended = Promise.withResolvers<string[]>();
  const kill = vi.spyOn(process, "kill").mockImplementation(() => {
    ended.resolve(readdirSync(temporary));
    return true;
  });
  const listening = (event: string | symbol, listener: () => void): void => {
    if (event !== "SIGHUP") return;
    process.off("newListener", listening);
    setImmediate(listener);
    onTestFinished(() => void process.off("SIGHUP", listener));
  };
  process.on("newListener", listening);
  onTestFinished(() => {
    kill.mockRestore();
    vi.unstubAllEnvs();
  });
  const finished = all(member, `${undo} ${good}`);
  expect(await Promise.race([ended.promise, finished])).toEqual([]);
});

test.each([
  ["y", "/p/a=1 /p/b=meanwhile"],
  ["", "/p/b=meanwhile"],
])("with the reply %j, a key written after the preview is kept", async (reply, expected) => {
  const member = await connected();
  await all(member, "put /p/a 1", "put /p/b 1", "del --prefix /p/");
  const terminal = new MemoryTerminal();
  terminal.inIsTerminal = () => true;
  let written: Promise<unknown> | undefined;
  const { call } = Client.prototype;
  terminal.line = () => {
    written = member.etcd.put("/p/b", "meanwhile");
    // The member runs in this process, so the prompt cannot block until that write is done.
    const spy = vi.spyOn(Client.prototype, "call");
    spy.mockImplementation(async function (this: Client, ...given) {
      if (given[0] === KVService.txn) await written;
      return call.apply(this, given);
    });
    onTestFinished(() => spy.mockRestore());
    return reply;
  };
  const words = ["undo", "--prefix", "/p/", "--to=3", `--endpoints=${member.clientUrl}`];
  const code = await runProgram(ctlProgram, words, { environment: {}, terminal });
  await written;
  expect([code, await member.values("/p/")]).toEqual([reply === "y" ? 0 : 1, expected]);
  expect(terminal.stderr).toContain("Write 2 keys? [y/N]");
  if (reply === "y") expect(terminal.stdout).toContain("keep    /p/b (changed just now)\n");
});

test.each([
  ["/p/ --to 4", "--to needs --prefix"],
  ["--prefix /p/", "needs one point to return to"],
  ["--prefix /p/ --to 4 --until 4", "--until must be after --to"],
  ["--prefix /p/ --to 4 --identity key", "--identity needs --from"],
  ["--prefix /p/ --to 0", "revisions start at 1"],
])("undo %s is rejected", async (line, text) => {
  const { code, stderr } = await runOwn(ctlProgram, ["undo", ...line.split(" ")]);
  expect([code, stderr]).toEqual([128, expect.stringContaining(text)]);
});
