// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

/** What `etcdx ctl` shows to users at a terminal, but not to scripts. */
import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
  ClusterService,
  KVService,
  MaintenanceService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../../src/api/rpc-errors.ts";
import { diagnose } from "../../../src/cli/failures/diagnosis.ts";
import { inCompatMode, ownProgram } from "../../../src/cli/own-program.ts";
import { runProgram } from "../../../src/cli/program.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { pickSnapshotSource } from "../../../src/commands/ctl/snapshot/snapshot-source.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { FakeServer } from "./fake-server.ts";
import { PersonsTerminal, runForPerson } from "./persons-terminal.ts";
import { type Outcome, runCtl, runOwn } from "./run-ctl.ts";

let server: FakeServer;
beforeEach(async () => {
  server = await FakeServer.start();
});
afterEach(() => server.stop());

test("a mistyped flag brings the nearest one, and no page of usage", async () => {
  const outcome = await runForPerson(["get", "--prefx", "a"]);
  expect(outcome).toEqual({
    code: 1,
    stdout: "",
    stderr:
      "Error: unknown flag: --prefx\nDid you mean --prefix?\n" +
      "Run 'etcdx ctl get --help' for usage.\n",
  });
  expect((await runCtl(["get", "--prefx", "a"])).stderr).toMatch(/^Error: .*\nUsage:\n/);
});

test("util reports an unknown command once on a terminal, and twice under etcdutl's name", async () => {
  const errorsOf = async (program: typeof utilProgram): Promise<unknown> => {
    const terminal = new PersonsTerminal();
    await runProgram(program, ["backup"], { environment: {}, terminal });
    return terminal.stderr.match(/unknown command/g);
  };
  expect(await errorsOf(ownProgram(utilProgram, "etcdx util"))).toHaveLength(1);
  expect(await errorsOf(inCompatMode(utilProgram))).toHaveLength(2);
});

test("a flag wins over its variable, and a variable without effect is told in a sentence", async () => {
  const words = ["get", "k", "--endpoints", server.endpoint];
  server.answer(KVService.range, {});
  const quiet = { ETCDCTL_ENDPOINTS: "a:1", ETCDCTL_WRITE_OUT: "simple" };
  expect(await runForPerson(words, quiet)).toEqual({ code: 0, stdout: "", stderr: "" });
  expect((await runForPerson(words, { ETCDCTL_ENDPOINT: "a:1" })).stderr).toBe(
    "Warning: ETCDCTL_ENDPOINT is no variable of this command\n",
  );
  expect((await runForPerson(words, { ETCDCTL_CACERT: "" })).stderr).toBe(
    "Warning: ETCDCTL_CACERT is empty, and has no effect\n",
  );
  const exact = await runOwn(inCompatMode(ctlProgram), words, { environment: quiet });
  expect([exact.code, exact.stderr]).toEqual([1, expect.stringContaining("is shadowed by")]);
});

test("errors are red where a terminal has colours, and nobody has turned them off", async () => {
  const words = ["get"];
  const seen = async (environment: Record<string, string>): Promise<string> =>
    (await runForPerson(words, environment)).stderr;
  expect(await seen({ TERM: "xterm" })).toContain("\x1b[31mError:\x1b[39m ");
  expect(await seen({ TERM: "xterm", NO_COLOR: "1" })).toMatch(/^Error: /);
  expect(await seen({ TERM: "dumb" })).toMatch(/^Error: /);
});

test("a shell is offered keys like paths, and members by name", async () => {
  const offered = async (words: readonly string[], environment = {}): Promise<string> =>
    (
      await runForPerson(
        ["__completeNoDesc", `--endpoints=${server.endpoint}`, ...words],
        environment,
      )
    ).stdout;
  const kvs = ["/app/a/1", "/app/a/2", "/app/b", "/app/c d"].map((key) => ({
    key: Buffer.from(key),
  }));
  server.answer(KVService.range, { kvs });
  expect(await offered(["get", "/app/"])).toBe("/app/a/\n/app/b\n:6\n");
  server.answer(ClusterService.memberList, { members: [{ ID: 1n, name: "n1" }, { ID: 0xabn }] });
  expect(await offered(["member", "remove", ""])).toBe("n1\nab\n:4\n");
  expect(await offered(["get", ""], { ETCDCTL_USER: "root" })).toBe("/app/\n:6\n");
  const exact = await runOwn(inCompatMode(ctlProgram), ["__completeNoDesc", "get", ""]);
  expect(exact.stdout).toBe(":0\n");
});

test("values cannot act on the terminal; into a pipe they go as they are", async () => {
  const kv = { key: Buffer.from("k"), value: Buffer.from("\x1b[31mred\nline\x07\nC:\\dir") };
  const words = ["get", "k", "--endpoints", server.endpoint];
  server.answer(KVService.range, {
    kvs: [{ ...kv, createRevision: 1, modRevision: 1, version: 1, lease: 0n }],
  });
  expect((await runForPerson(words)).stdout).toBe("k\n\\x1b[31mred\nline\\a\nC:\\dir\n");
  expect((await runCtl(words)).stdout).toBe("k\n\x1b[31mred\nline\x07\nC:\\dir\n");
});

test("a spinner turns while an answer is late, and leaves nothing behind", async () => {
  // Load it in advance, as the first import takes long in tests.
  await import("../../../src/cli/terminal/spinner.ts");
  server.ignore(KVService.range);
  server.answer(MaintenanceService.status, { leader: 1n });
  const words = ["get", "k", "--endpoints", server.endpoint, "--command-timeout=1200ms"];
  const { stderr } = await runForPerson(words);
  expect(stripVTControlCharacters(stderr)).toContain(`waiting for ${server.endpoint}`);
  // The line must be cleared before any other output.
  expect(stderr.endsWith("\x1b[0KError: context deadline exceeded\n")).toBe(true);
  const own = ownProgram(ctlProgram, "etcdx ctl");
  expect((await runOwn(own, words)).stderr).not.toContain("waiting for");
});

test("an answer in time costs no spinner", async () => {
  const wrote = vi.spyOn(PersonsTerminal.prototype, "error");
  server.answer(KVService.range, {});
  await runForPerson(["get", "k", "--endpoints", server.endpoint]);
  expect(wrote).not.toHaveBeenCalled();
  wrote.mockRestore();
});

test("the status has what an operator compares, and fits the terminal", async () => {
  const header = { memberId: 0xb9cb4ca9d9a0eef3n };
  const status = { version: "3.7.5", dbSize: 25_000, dbSizeInUse: 20_000, leader: 1n, header };
  const rest = { dbSizeQuota: 2 ** 31, raftAppliedIndex: 1234, raftTerm: 5 };
  server.answer(MaintenanceService.status, { ...status, ...rest } as never);
  const dead = `127.0.0.1:${await freePort()}`;
  const words = ["endpoint", "status", "-w", "table", "--endpoints", `${server.endpoint},${dead}`];
  const { stdout, stderr, code } = await runForPerson(words);
  const seen = stdout.split("\n");
  expect(seen[0]).toMatch(/^ENDPOINT +(?:ID +)?VERSION +ROLE .*INDEX .*IN USE +QUOTA +ERRORS$/);
  expect(seen[1]).toMatch(/ 1234 .* 20 kB +2\.1 GB$/);
  expect(Math.max(...seen.map(({ length }) => length))).toBeLessThanOrEqual(80);
  expect([code, stderr]).toEqual([1, `${dead}: connection refused\n`]);
  expect((await runCtl(words.with(-1, server.endpoint))).stdout).toContain("\xe2\x94\x82");
});

const members = [
  { ID: 0xb9cb4ca9d9a0eef3n, name: "n1", peerURLs: ["http://h1:2380"] },
  { ID: 0xabn, name: "db1", peerURLs: ["http://h2:2380"], clientURLs: ["http://h2:2379"] },
];

test("members go by their names", async () => {
  server.answer(ClusterService.memberList, { members });
  const remove = (name: string): Promise<Outcome> =>
    runForPerson(["member", "remove", name, "--endpoints", server.endpoint]);
  server.answer(ClusterService.memberRemove, {});
  expect((await remove("n1")).stdout).toMatch(/^Member b9cb4ca9d9a0eef3 removed/);
  expect(await remove("n3")).toMatchObject({
    code: 128,
    stderr: "Error: no member is called n3; the members: n1 (b9cb4ca9d9a0eef3), db1 (ab)\n",
  });
});

test("a new member gets a whole command, and a refused one the reason", async () => {
  const member = { ID: 7n, peerURLs: ["http://10.0.0.4:2380"] };
  const words = ["member", "add", "n4", "--peer-urls=http://10.0.0.4:2380"];
  const add = (): Promise<Outcome> => runForPerson([...words, "--endpoints", server.endpoint]);
  server.answer(ClusterService.memberAdd, { member, members: [...members, member] });
  const command = (await add()).stdout.replaceAll("\\\n  ", "");
  expect(command).toContain(
    "\netcdx server --name n4 --data-dir n4.etcd " +
      "--initial-cluster n1=http://h1:2380,db1=http://h2:2380,n4=http://10.0.0.4:2380 " +
      "--initial-cluster-state existing --initial-advertise-peer-urls http://10.0.0.4:2380 " +
      "--listen-peer-urls http://10.0.0.4:2380 --advertise-client-urls http://10.0.0.4:2379 " +
      "--listen-client-urls http://10.0.0.4:2379\n",
  );
  const { code, message: details } = rpcErrors.unhealthy;
  server.answer(ClusterService.memberAdd, { code, details });
  server.answer(ClusterService.memberList, { members: [...members, member] });
  expect((await add()).stderr).toBe(
    "Error: etcdserver: unhealthy cluster: the member at http://10.0.0.4:2380 was added and has " +
      "not started yet: start it, or run etcdx ctl member remove 7\n",
  );
});

test("a restore tells what there is now, and how it starts", async () => {
  const dataDir = join(tempDir(), "restored");
  const snapshot = join(import.meta.dirname, "../../support/fixtures/etcd-3.7.1/snapshot.db");
  const words = ["snapshot", "restore", snapshot, "--data-dir", dataDir];
  const terminal = new PersonsTerminal();
  const program = ownProgram(utilProgram, "etcdx util");
  expect(await runProgram(program, words, { environment: {}, terminal })).toBe(0);
  const [source, ...result] = terminal.stdout.split("\n");
  expect(source).toMatch(/^Snapshot .*snapshot\.db, modified \S+Z \(.+\), revision 35$/);
  expect(result.join("\n").replace(/\d{14}/, "<clock>")).toBe(
    `Restored revision <clock> to ${dataDir}\n` +
      `Start it with: etcdx server --name default --data-dir ${dataDir}\n`,
  );
  expect(stripVTControlCharacters(terminal.stderr)).not.toContain("info");
});

test("a snapshot of several endpoints comes from a follower that can write", async () => {
  const leader = await FakeServer.start();
  const answer = { leader: 1n, raftAppliedIndex: 9 };
  leader.answer(MaintenanceService.status, { ...answer, header: { memberId: 1n } } as never);
  server.answer(MaintenanceService.status, { ...answer, header: { memberId: 2n } } as never);
  const endpoints = [leader.endpoint, `127.0.0.1:${await freePort()}`, server.endpoint];
  const chosen = await pickSnapshotSource({ endpoints });
  const { code, message: details } = rpcErrors.timeout;
  server.answer(MaintenanceService.alarm, { code, details });
  const whileStalled = await pickSnapshotSource({ endpoints });
  const ahead = { ...answer, raftAppliedIndex: 10, header: { memberId: 1n } };
  leader.answer(MaintenanceService.status, ahead as never);
  leader.answer(MaintenanceService.alarm, { code, details });
  const withoutQuorum = await pickSnapshotSource({ endpoints });
  leader.stop();
  expect(withoutQuorum.endpoints).toEqual([leader.endpoint]);
  expect(chosen.endpoints).toEqual([server.endpoint]);
  expect(whileStalled.endpoints).toEqual([leader.endpoint]);
});

test("a member that waits for a token of another history says nothing, but the client does", async () => {
  const { code, message: details } = rpcErrors.userEmpty;
  server.answer(MaintenanceService.status, { code, details });
  const options = { endpoints: [server.endpoint], login: { token: "abc.99999" } };
  expect(await diagnose(options, 1000)).toEqual({
    advice: "the cluster does not know this token, perhaps since it was restored: log in again",
    isCertain: true,
  });
});

test("an endpoint for members is called one", async () => {
  const page = createServer((_, response) =>
    response.end(
      '[{"id":1,"peerURLs":["http://h:2380"],"name":"n","clientURLs":["http://h:2379"]}]',
    ),
  ).listen(0, "127.0.0.1");
  await once(page, "listening");
  const place = page.address();
  const endpoint = `127.0.0.1:${typeof place === "object" ? place?.port : 0}`;
  const { advice } = await diagnose({ endpoints: [endpoint] }, 1000);
  page.close();
  expect(advice).toBe(
    `${endpoint} is the port for members: use a client URL, such as http://h:2379`,
  );
});

test.each([
  ["get a -o json", "Did you mean -w json?"],
  ["get a --yaml", "Did you mean -w yaml?"],
  ["get a -w jsno", "the formats are fields, json, protobuf, simple, table, yaml"],
  ["rm a", "\tetcdx ctl del\n"],
  ["import", "\tetcdx ctl load\n"],
])("%s gets a hint", async (line, hint) => {
  expect((await runForPerson(line.split(" "))).stderr).toContain(hint);
});

test("the status of a snapshot has labels", async () => {
  const snapshot = join(import.meta.dirname, "../../support/fixtures/etcd-3.7.1/snapshot.db");
  const terminal = new PersonsTerminal();
  const program = ownProgram(utilProgram, "etcdx util");
  await runProgram(program, ["snapshot", "status", snapshot], { environment: {}, terminal });
  expect(terminal.stdout).toMatch(/^hash +\w+\nrevision +35\ntotal keys +\d+\n/);
});
