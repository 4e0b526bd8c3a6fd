// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
//
// `etcdx util recover` on directories that no server has written: members of one restored cluster,
// with more entries in some logs than in others. test/integration/members/recover.test.ts has killed servers.

import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createSecureServer } from "node:https";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { PutRequest } from "../../../src/api/gen/etcdserverpb.ts";
import { WireWriter } from "../../../src/base/wire-writer.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { writeRequest } from "../../../src/core/apply/index.ts";
import { EntryType } from "../../../src/core/raft/index.ts";
import { lastValidSnapshot, Wal } from "../../../src/core/wal/index.ts";
import { OUTVOTED_TEXT, writeBranchPoint } from "../../../src/member/index.ts";
import { buildRestored } from "../../../src/offline/build/restore-build.ts";
import { type RestoreRequest, restoreSnapshot } from "../../../src/offline/restore.ts";
import { FileLock } from "../../../src/platform/file-lock.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { goDirectory } from "./member-directory.ts";
import { type Outcome, runOwn } from "./run-ctl.ts";

const fixture = join(import.meta.dirname, "../../support/fixtures/etcd-3.7.1/snapshot.db");
const disk = new NodeDisk();

let folder = "";
let ports: number[] = [];
let scheme = "";

beforeEach(async () => {
  folder = tempDir();
  scheme = "http";
  ports = await Promise.all(Array.from({ length: 5 }, () => freePort()));
});

function run(line: string): Promise<Outcome> {
  return runOwn(utilProgram, line.replaceAll(/\bD\//g, `${folder}/`).split(" "));
}

async function succeed(line: string): Promise<string> {
  const { code, stdout, stderr } = await run(line);
  expect(code, stderr).toBe(0);
  return stdout.replaceAll(`${folder}/`, "D/");
}

const url = (at: number): string => `${scheme}://127.0.0.1:${ports[at]}`;

/** A member of a cluster of `size` that has not applied its last entries, a put of each key. */
async function makeMember(at: number, size: number, keys: readonly string[]): Promise<void> {
  const members = ports
    .slice(0, size)
    .map((_, each) => ({ name: `n${each}`, peerUrls: [url(each)] }));
  const request: RestoreRequest = {
    ...{ snapshot: fixture, dataDir: join(folder, `n${at}`), walDir: "", format: "etcdx" },
    ...{ name: `n${at}`, initialCluster: "", token: "old", advertisePeerUrls: url(at) },
    ...{ skipsHashCheck: true, bumpRevision: 0 },
  };
  // A thread would take longer to load than to build.
  const hooks = { report: () => {}, note: () => {}, signal: new AbortController().signal };
  await restoreSnapshot(disk, request, members, hooks, async (order) => {
    if (order.kind !== "restore") return;
    await buildRestored(disk, order, { progress: () => {}, note: () => {} });
  });
  const directory = join(folder, `n${at}/member/wal`);
  const start = lastValidSnapshot(disk, directory) ?? { index: 0, term: 0 };
  const { wal } = Wal.open(disk, directory, start);
  const entries = keys.map((key, position) => {
    const put = PutRequest.encode({ key: Buffer.from(key), value: Buffer.from("v") });
    const writer = new WireWriter();
    writeRequest(writer, "put", put, { low: position + 1, high: 0 });
    const index = start.index + position + 1;
    return { type: EntryType.normal, term: 2, index, data: writer.copy() };
  });
  wal.append({ term: 2, vote: 0n, commit: start.index }, entries);
  wal.syncNow();
  wal.close();
}

/** Accepts connections at a member's peer URL, until the test has finished. */
async function answerAt(at: number): Promise<Server> {
  const server = createServer((socket) => socket.destroy());
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => {
    server.listen(ports[at], "127.0.0.1", resolve);
  });
  return server;
}

/** The keys of this test, newest last. */
async function newKeysIn(directory: string): Promise<string[]> {
  const rows = await succeed(`db iterate-bucket ${directory} key`);
  return [...rows.matchAll(/new\d/g)].map(([key]) => key).reverse();
}

test("of two directories of five members, the one that knows most is recovered", async () => {
  await makeMember(0, 5, ["new1"]);
  await makeMember(1, 5, ["new1", "new2", "new3"]);
  const said = await succeed("recover D/n0 D/n1 --data-dir D/made");
  expect(
    said.replace(/:\d{4,5}\b/g, ":<port>").replace(/\d{14}/, "<clock>"),
  ).toMatchInlineSnapshot(`
    "D/n0 (n0) goes up to entry 6 of term 2
    D/n1 (n1) goes up to entry 8 of term 2

    Recovered D/n1 to D/made, at revision <clock>.
    Acknowledged writes may be missing: those after entry 8.
    The last 3 entries may never have been acknowledged, and will be kept, as by a new leader.

    Start the new member, and from then on none on an old directory:

    etcdx server --name n1 --data-dir D/made \\
      --listen-peer-urls http://127.0.0.1:<port> \\
      --advertise-client-urls http://127.0.0.1:<port> \\
      --listen-client-urls http://127.0.0.1:<port>

    Then add the others. Each command prints how to start the new member; wait ten seconds after that,
    before you add the next one:

    etcdx ctl --endpoints http://127.0.0.1:<port> member add n0 --peer-urls http://127.0.0.1:<port>
    etcdx ctl --endpoints http://127.0.0.1:<port> member add n2 --peer-urls http://127.0.0.1:<port>
    etcdx ctl --endpoints http://127.0.0.1:<port> member add n3 --peer-urls http://127.0.0.1:<port>
    etcdx ctl --endpoints http://127.0.0.1:<port> member add n4 --peer-urls http://127.0.0.1:<port>
    "
  `);
  expect(await newKeysIn("D/made")).toEqual(["new1", "new2", "new3"]);
  await succeed("check --data-dir D/made");
});

test.each(["name", "URL", "name and URL"])(
  "the member whose %s is given is continued, whichever directory knows most",
  async (given) => {
    await makeMember(0, 3, ["new1"]);
    await makeMember(1, 3, ["new1", "new2"]);
    const name = given.includes("name") ? " --name n0" : "";
    const urls = given.includes("URL") ? ` --initial-advertise-peer-urls ${url(0)}` : "";
    const said = await succeed(`recover D/n0 D/n1 --data-dir D/made${name}${urls}`);
    expect(said).toContain("Recovered D/n1 to");
    expect(said).toContain(`--name n0 --data-dir D/made \\\n  --listen-peer-urls ${url(0)} `);
    expect(said.match(/member add .*/g)).toEqual(
      [1, 2].map((at) => `member add n${at} --peer-urls ${url(at)}`),
    );
  },
);

test("with a majority of the directories, nothing is missing", async () => {
  for (const at of [0, 2]) await makeMember(at, 3, ["new1"]);
  const said = await succeed("recover D/n0 D/n2 --data-dir D/made");
  expect(said).toContain(
    "\nNo acknowledged write is missing, unless a directory is an older copy of its member's.\n",
  );
  expect(said).toContain("\nThese directories are a quorum: ");
});

test("nothing is recovered while a majority answers, unless forced", async () => {
  await makeMember(0, 3, []);
  await answerAt(1);
  await succeed("recover D/n0 --data-dir D/one");
  await answerAt(2);
  const refused = await run("recover D/n0 --data-dir D/two");
  expect(refused.code).toBe(1);
  expect(refused.stderr).toContain(`a quorum still responds: n1 at ${url(1)}, n2 at ${url(2)}; `);
  expect(readdirSync(folder).sort()).toEqual(["n0", "one"]);
  await succeed("recover D/n0 --data-dir D/two --force");
});

test("with a peer certificate, members that wait behind mutual TLS are no quorum", async () => {
  scheme = "https";
  await makeMember(0, 3, []);
  const authority = await TestAuthority.create("ca", tempDir());
  const { certFile, keyFile } = await authority.issue("peer");
  const [ca, cert, key] = [authority.caFile, certFile, keyFile].map((path) => readFileSync(path));
  for (const at of [1, 2]) {
    const server = createSecureServer({ ca, cert, key, requestCert: true }, (_, response) =>
      response.writeHead(503, { "X-Etcdx-Startup": "starting" }).end(),
    );
    onTestFinished(() => void server.close());
    await new Promise<void>((resolve) => void server.listen(ports[at], "127.0.0.1", resolve));
  }
  const line = "recover D/n0 --data-dir D/made";
  expect((await run(line)).stderr).toMatch(/a quorum still responds: .* --peer-cert-file/);
  const withCert = `${line} --peer-cert-file ${certFile}`;
  expect((await run(withCert)).stderr).toContain("must be set together");
  expect((await run(`${withCert} --peer-key-file ${certFile}`)).stderr).toContain("cannot use");
  await succeed(`${withCert} --peer-key-file ${keyFile}`);
});

test("a directory in use is refused", async () => {
  await makeMember(0, 3, []);
  const lock = await FileLock.acquire(join(folder, "n0/member"));
  const { code, stderr } = await run("recover D/n0 --data-dir D/made");
  await lock.release();
  expect(code).toBe(1);
  expect(stderr).toMatch(/n0\/member is in use by process \d+, .*; stop that process first/);
});

test("directories of different clusters are refused", async () => {
  await makeMember(0, 3, []);
  await makeMember(1, 5, []);
  const { code, stderr } = await run("recover D/n0 D/n1 --data-dir D/made");
  expect(code).toBe(1);
  expect(stderr).toMatch(
    /n0 \(\w+\) and \S+n1 \(\w+\) are of different clusters; name those of one/,
  );
});

const MEMBER = "1 2";
test.each([
  ["history", "bootstrapped", "restored", "bootstrapped"],
  ["history", "a.1.5", "restored", "bootstrapped"],
  ["history", "a.2.5", "a.2.6", "a.2.5"],
  ["origin", `${MEMBER} 5.1.a`, `${MEMBER} 9.1.b`, "began with state 5.1.a"],
  ["history", "a.1.5", "bootstrapped", undefined],
  ["history", "joined", "restored", undefined],
  ["history", "a.2.5", "a", undefined],
  ["origin", `${MEMBER} -`, `${MEMBER} 9.1.b`, undefined],
])("member/%s is %s and %s", async (file, first, second, named) => {
  for (const [at, line] of [first, second].entries()) {
    await makeMember(at, 3, []);
    writeFileSync(join(folder, `n${at}/member`, file), `${line}\n`);
  }
  const { stderr } = await run("recover D/n0 D/n1 --data-dir D/made");
  const refusal = /n0 \((.+)\) and \S+n1 \(.+\) are of different timelines; name those of one/;
  expect(refusal.exec(stderr)?.[1]).toBe(named);
});

test("a member without backups is not refused because another has seen a fork", async () => {
  for (const [at, line] of ["a.2.5", "bootstrapped"].entries()) {
    await makeMember(at, 3, []);
    writeFileSync(join(folder, `n${at}/member/history`), `${line}\n`);
  }
  const fork = { cause: "forked", timeline: "a.2.5", parent: "a.1.5" } as const;
  const path = join(folder, "n0/member/timeline-origin");
  writeBranchPoint(disk, path, { ...fork, index: 1, revision: 1, unixMs: 0 });
  await succeed("recover D/n0 D/n1 --data-dir D/made");
});

function damage(path: string, offset: number): void {
  const bytes = readFileSync(path);
  bytes.fill(0xff, offset, offset + 64);
  writeFileSync(path, bytes);
}

test("of a damaged log the store is used, of a damaged store nothing", async () => {
  await makeMember(0, 3, ["new1"]);
  await makeMember(1, 3, ["new1", "new2"]);
  const wal = join(folder, "n1/member/wal");
  damage(join(wal, readdirSync(wal).find((name) => name.endsWith(".wal")) ?? ""), 200);
  const said = await succeed("recover D/n1 --name n1 --data-dir D/made");
  expect(said).toMatch(/^D\/n1 .*goes up to entry 3 of term 1\n {2}D\/n1\/member\/wal\S+: /);
  expect(await newKeysIn("D/made")).toEqual([]);
  expect(await succeed("recover D/n1 D/n0 --data-dir D/other")).toContain("Recovered D/n0 to");
  writeFileSync(join(folder, "n1/member/snap/store.lmdb/data.mdb"), "no store");
  const { code, stderr } = await run("recover D/n1 --data-dir D/third");
  expect(code).toBe(1);
  expect(stderr).toMatch(/none of the directories can be recovered: .*; use a copy of one/);
});

test("the store of one member is continued with the WAL of another", async () => {
  for (const at of [0, 1]) await makeMember(at, 3, ["new1", "new2"]);
  await makeMember(2, 3, ["new1"]);
  for (const name of ["n0", "n1"]) rmSync(join(folder, name, "member/snap"), { recursive: true });
  const said = await succeed("recover D/n0 D/n1 D/n2 --data-dir D/made");
  expect(said).toContain(
    "Used the store D/n2/member/snap/store.lmdb/data.mdb, up to entry 3.\n" +
      "Applied entries 4 to 5 of D/n0/member/wal.\nNo acknowledged write is missing, unless a directory is an older copy of its member's.\n",
  );
  expect(said).not.toContain("are a quorum");
  expect(await newKeysIn("D/made")).toEqual(["new1", "new2"]);
});

test("a corrupt store is salvaged only on request, with its WAL, and is not changed", async () => {
  await makeMember(0, 1, ["new1"]);
  const path = join(folder, "n0/member/snap/store.lmdb/data.mdb");
  const intact = readFileSync(path);
  const row = intact.indexOf("_\0\0\0\0\0\0\0\0\n");
  const flipped = Buffer.from(intact.with(row, 0x5e));
  writeFileSync(path, flipped);
  expect((await run("recover D/n0 --data-dir D/made")).stderr).toContain("add --salvage");
  expect(await succeed("recover D/n0 --salvage --data-dir D/made")).toMatch(
    /\nCorrected a flipped bit in page \d+\.\nNo acknowledged write is missing/,
  );
  expect(readFileSync(path).equals(flipped)).toBe(true);
  const page = row - (row % 4096);
  writeFileSync(path, intact.fill(0, page, page + 4096));
  expect(await run("recover D/n0 --salvage --data-dir D/other")).toMatchObject({
    code: 7,
    stdout: expect.stringContaining(
      "Its earlier revisions are incomplete, and are marked as compacted.",
    ),
  });
  for (const made of ["D/made", "D/other"]) {
    expect(await newKeysIn(made)).toEqual(["new1"]);
    await succeed(`check --data-dir ${made}`);
  }
});

test("a store whose keys a majority has contradicted is the last choice", async () => {
  await makeMember(0, 3, ["new1"]);
  await makeMember(1, 3, ["new1"]);
  writeFileSync(join(folder, "n0/member/corrupt"), `its keys ${OUTVOTED_TEXT}\n`);
  expect(await succeed("recover D/n0 D/n1 --data-dir D/made")).toContain("Used the store D/n1/");
  const { code, stderr } = await run("recover D/n0 --data-dir D/alone");
  expect([code, stderr]).toEqual([7, expect.stringContaining(OUTVOTED_TEXT)]);
  expect(await run("check --data-dir D/n0")).toMatchObject({
    code: 3,
    stdout: expect.stringContaining(OUTVOTED_TEXT),
  });
});

test("directories of two clusters with the same IDs are refused", async () => {
  await makeMember(0, 3, ["new1"]);
  await makeMember(1, 3, ["new2", "new3"]);
  expect(await run("recover D/n0 D/n1 --force --data-dir D/made")).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(
      /have different entries at index \d+, so they are of two clusters/,
    ),
  });
});

test("logs outside the data directories are named in the same order", async () => {
  for (const at of [0, 1]) await makeMember(at, 3, at === 0 ? [] : ["new1"]);
  renameSync(join(folder, "n1/member/wal"), join(folder, "log"));
  await succeed(`recover D/n0 D/n1 --wal-dir ,${folder}/log --data-dir D/made`);
  expect(await newKeysIn("D/made")).toEqual(["new1"]);
  const { stderr } = await run("recover D/n0 --wal-dir a,b");
  expect(stderr).toContain("--wal-dir names 2 directories for 1 member");
});

test.each(["3.4.23", "3.7.1"])("a directory of Go etcd %s is recovered", async (version) => {
  const directory = goDirectory(version);
  const keys = (await succeed(`db iterate-bucket ${directory} key`)).trim();
  // The fixture's member has addresses that are not of this test.
  await succeed(`recover ${directory} --force --data-dir D/made`);
  expect(await succeed("db iterate-bucket D/made key")).toContain(keys);
  await succeed("check --data-dir D/made");
  damage(join(directory, "member/wal", readdirSync(join(directory, "member/wal"))[0] ?? ""), 200);
  const without = await succeed(`recover ${directory} --force --data-dir D/without`);
  expect(without).toMatch(/member\/wal\S+: /);
  expect(await succeed("db iterate-bucket D/without key")).toContain(keys);
});

test("it exists under our own name only", async () => {
  const outcome = await runOwn({ ...utilProgram, isExact: true }, ["recover", folder]);
  expect(outcome.stderr).toContain('unknown command "recover" for "etcdutl"');
});
