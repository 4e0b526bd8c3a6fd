// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// Starts that are refused or repaired, their messages, and the files afterwards.

import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { LmdbEnvironment } from "../../../src/core/backend/lmdb/environment.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runOwn } from "../commands/run-ctl.ts";
import {
  clientOf,
  filesOf,
  freshDataDir,
  lastRecordOf,
  ownServer,
  pretendPurge,
  put,
  putMany,
  startIn,
  storedKeys,
  storeFile,
  walDirectory,
} from "./members.ts";

const ROOT = join(import.meta.dirname, "../../..");
const PUTS = 20;
const isRoot = process.getuid?.() === 0;

/** Runs a server that must refuse to start; returns the reason from its last log line. */
async function refusalIn(
  dataDir: string,
  ports?: { client: number; peer: number },
): Promise<string> {
  const options = ports === undefined ? { dataDir } : { dataDir, ports };
  const server = await ServerProcess.runToEnd(ownServer(), options);
  expect(await server.exited()).toEqual({ code: 1, signal: null });
  const last: unknown = JSON.parse(server.log.trim().split("\n").at(-1) ?? "");
  expect(last).toMatchObject({ level: "fatal", msg: "discovery failed" });
  return String(Reflect.get(Object(last), "error"));
}

/**
 * Data directories of members that were stopped after some puts, by their flags: created once, then
 * copied.
 */
const stopped = new Map<string, Promise<string>>();
const templates = mkdtempSync(join(tmpdir(), "etcdx-stopped-"));
afterAll(() => rmSync(templates, { recursive: true, force: true }));

async function stoppedMember(args: readonly string[] = [], mayStop?: string): Promise<string> {
  const dataDir = join(mkdtempSync(join(templates, "m")), "data");
  const server = await startIn(dataDir, { args });
  await putMany(clientOf(server), "key", PUTS);
  if (mayStop !== undefined) await server.logged(mayStop);
  await server.kill("SIGTERM");
  return dataDir;
}

/** Returns a copy of the data directory of a member that was stopped after some puts. */
async function usedDataDir(args: readonly string[] = [], mayStop?: string): Promise<string> {
  const flags = args.join(" ");
  const template = stopped.get(flags) ?? stoppedMember(args, mayStop);
  stopped.set(flags, template);
  const dataDir = freshDataDir();
  cpSync(await template, dataDir, { recursive: true, preserveTimestamps: true });
  return dataDir;
}

const withSnapshots = ["--snapshot-count=5", "--log-level=info"];
const snapshotSaved = "saved snapshot to disk";

async function expectAllKeys(server: ServerProcess): Promise<void> {
  expect((await storedKeys(clientOf(server))).size).toBe(PUTS);
}

describe("a start is refused with cause and fix when", () => {
  test("another process has the port, and then nothing is written", async () => {
    const first = await startIn(freshDataDir());
    const dataDir = freshDataDir();
    const { client } = first.ports;
    const reason = await refusalIn(dataDir, { client, peer: await freePort() });
    expect(reason).toBe(
      `cannot listen on http://127.0.0.1:${client}: address already in use: ` +
        "stop the process that uses it, or choose another address",
    );
    expect(existsSync(dataDir)).toBe(false);
  });

  test("another process has the data directory, and that one goes on", async () => {
    const dataDir = freshDataDir();
    const first = await startIn(dataDir);
    const client = clientOf(first);
    await put(client, "before");
    expect(await refusalIn(dataDir)).toBe(
      `data directory ${dataDir}/member is in use by process ${first.pid}; ` +
        "stop that process, or use another --data-dir",
    );
    await put(client, "after");
    expect(await storedKeys(client)).toEqual(new Set(["before", "after"]));
  });

  test("but as etcd it waits for that process, and stops on a signal meanwhile", async () => {
    const dataDir = freshDataDir();
    const first = await startIn(dataDir);
    await put(clientOf(first), "before");
    const asEtcd = { name: "etcd", words: [process.execPath, join(ROOT, "bin/etcd")] };
    const waiting = async (): Promise<ServerProcess> => {
      const server = await ServerProcess.begin(asEtcd, { dataDir });
      onTestFinished(() => server.dispose());
      await expect.poll(() => server.log).toContain("waiting for it to exit");
      return server;
    };
    const [stopped, next] = [await waiting(), await waiting()];
    await stopped.kill("SIGTERM");
    await first.kill("SIGTERM");
    const client = clientOf(next);
    await expect.poll(() => storedKeys(client)).toEqual(new Set(["before"]));
  });

  test.runIf(orLeftOut(existsSync("/usr/bin/flock"), "there is no flock"))(
    "and it does not wait for another program, which could return",
    async () => {
      const dataDir = freshDataDir();
      await (await startIn(dataDir)).kill("SIGTERM");
      const [segment = ""] = globSync(`${walDirectory(dataDir)}/*.wal`);
      const holder = spawn("/usr/bin/flock", ["--no-fork", segment, "sh", "-c", "echo; read x"]);
      onTestFinished(() => void holder.kill("SIGKILL"));
      await once(holder.stdout, "data");
      const asEtcd = { name: "etcd", words: [process.execPath, join(ROOT, "bin/etcd")] };
      const server = await ServerProcess.begin(asEtcd, { dataDir });
      onTestFinished(() => server.dispose());
      await expect.poll(() => server.hasExited).toBe(true);
      expect(server.log).toContain(`which holds a lock on ${segment}`);
    },
  );

  test("a file stands in the place of the data directory", async () => {
    const path = join(tempDir(), "file");
    writeFileSync(path, "mine");
    expect(await refusalIn(path)).toBe(
      `${path} is not a directory; set --data-dir to another path`,
    );
    expect(readFileSync(path, "utf8")).toBe("mine");
  });

  test.runIf(orLeftOut(!isRoot, "the superuser may do everything"))(
    "the data directory cannot be written",
    async () => {
      const dataDir = tempDir();
      chmodSync(dataDir, 0o500);
      expect(await refusalIn(dataDir)).toBe(
        `cannot write to ${dataDir} (EACCES); make it writable for this user or set ` +
          "--data-dir to another directory",
      );
    },
  );

  test("a database of Go etcd without its WAL, which stays as it was", async () => {
    const dataDir = tempDir();
    const db = join(dataDir, "member/snap/db");
    mkdirSync(join(dataDir, "member/snap"), { recursive: true });
    writeFileSync(db, "bolt");
    expect(await refusalIn(dataDir)).toBe(
      `data directory ${dataDir} has a database of Go etcd, but there is no WAL in ` +
        `${join(dataDir, "member/wal")}; set --wal-dir as for Go etcd, or restore ` +
        "the WAL; if the WAL is lost, remove this member from its cluster and add it again, " +
        "or, if it was the only member, start a new cluster from its store: etcdx util snapshot " +
        "restore " +
        `${db} --skip-hash-check --data-dir <new directory>`,
    );
    expect(filesOf(join(dataDir, "member/snap"))).toEqual(
      new Map([["db", Buffer.from("bolt").toString("hex")]]),
    );
  });

  test("a byte of the WAL is not what was written, and the WAL stays as it is", async () => {
    const dataDir = await usedDataDir();
    const { path } = lastRecordOf(dataDir);
    const bytes = readFileSync(path);
    // A key, since the layout differs between runs and no checksum covers the padding.
    const at = bytes.indexOf("key");
    bytes.writeUInt8(bytes.readUInt8(at) ^ 0x10, at);
    writeFileSync(path, bytes);
    const before = filesOf(walDirectory(dataDir));
    const reason = await refusalIn(dataDir);
    expect(reason).toMatch(/^wal: .* at offset \d+ \(record \d+\): /);
    expect(reason).toContain(path);
    expect(reason).toContain("check the disk, then start the member with --rejoin");
    expect(filesOf(walDirectory(dataDir))).toEqual(before);
  });

  test("the store is gone and the WAL does not reach back to its beginning", async () => {
    const dataDir = await usedDataDir(withSnapshots, snapshotSaved);
    pretendPurge(dataDir);
    rmSync(join(storeFile(dataDir), ".."), { recursive: true });
    const before = filesOf(walDirectory(dataDir));
    const reason = await refusalIn(dataDir);
    expect(reason).toMatch(/ends at entry 0, but the WAL in .* starts after entry \d+; /);
    expect(reason).toMatch(/restore both from the same backup$/);
    expect(filesOf(walDirectory(dataDir))).toEqual(before);
  });

  test("the store is newer than the WAL", async () => {
    const dataDir = await usedDataDir();
    const wal = walDirectory(dataDir);
    const older = join(tempDir(), "wal");
    cpSync(wal, older, { recursive: true });
    const server = await startIn(dataDir);
    await putMany(clientOf(server), "more", PUTS);
    await server.kill("SIGTERM");
    rmSync(wal, { recursive: true });
    cpSync(older, wal, { recursive: true });
    const reason = await refusalIn(dataDir);
    expect(reason).toMatch(
      /has applied entry \d+, but the WAL in .* ends at entry \d+; the WAL was/,
    );
    expect(reason).toMatch(
      /replaced: start the member with --rejoin, or restore both from the same backup; if /,
    );
  });

  test("the WAL is gone and the store is not, and then the way out is named", async () => {
    const dataDir = await usedDataDir();
    rmSync(walDirectory(dataDir), { recursive: true });
    const reason = await refusalIn(dataDir);
    expect(reason).toBe(
      `data directory ${dataDir} has a store, but there is no WAL in ${walDirectory(dataDir)}; ` +
        "set --wal-dir as before, or restore the WAL; if the WAL is lost, remove this member from " +
        "its cluster and add it again, or, if it was the only member, start a new cluster from " +
        "its store: " +
        `etcdx util snapshot restore ${dirname(storeFile(dataDir))} --skip-hash-check ` +
        "--data-dir <new directory>",
    );
    expect(existsSync(walDirectory(dataDir))).toBe(false);
    const rescued = freshDataDir();
    const command = reason.replace(/^.*: etcdx util /, "").replace("<new directory>", rescued);
    expect(await runOwn(utilProgram, command.split(" "))).toMatchObject({ code: 0 });
    await expectAllKeys(await startIn(rescued));
  });

  test("the store is no store, or cut off, and the WAL does not hold everything", async () => {
    const dataDir = await usedDataDir(withSnapshots, snapshotSaved);
    pretendPurge(dataDir);
    const path = storeFile(dataDir);
    truncateSync(path, 8192);
    expect(await refusalIn(dataDir)).toMatch(
      /^the store .*data\.mdb is corrupt: page \d+: is beyond the end of the file, .* 8192 bytes; /,
    );
    writeFileSync(path, "not an LMDB file ".repeat(1000));
    expect(await refusalIn(dataDir)).toBe(
      `the store ${path} is corrupt: page 0: is not the start of a store of etcdx; start the ` +
        "member with --rejoin to replace its data from the other members, or, if there are none, " +
        `run etcdx util recover --salvage, or restore a backup (for details, run etcdx util check ` +
        `--data-dir ${dataDir})`,
    );
    expect(readFileSync(path, "latin1")).toMatch(/^not an LMDB file/);
  });

  test("a later version of the program has laid out the store, which stays as it was", async () => {
    const dataDir = freshDataDir();
    const store = dirname(storeFile(dataDir));
    mkdirSync(store, { recursive: true });
    await new LmdbEnvironment(store, undefined, 2).close();
    const before = readFileSync(storeFile(dataDir));
    expect(await refusalIn(dataDir)).toBe(
      `the store ${storeFile(dataDir)} is from a later version: its layout 2 is newer than layout 1 ` +
        "of this version: start the version that wrote it, or a later one",
    );
    // Compares the pages with rows only; LMDB notes in the first ones which state is flushed.
    expect(readFileSync(storeFile(dataDir)).subarray(8192)).toEqual(before.subarray(8192));
  });

  test.runIf(orLeftOut(!isRoot, "the superuser may do everything"))(
    "the store may not be read",
    async () => {
      const dataDir = await usedDataDir();
      const path = storeFile(dataDir);
      chmodSync(path, 0);
      expect(await refusalIn(dataDir)).toContain(path);
    },
  );
});

describe("a start goes on with everything when", () => {
  test("a crash has torn the record that was being written", async () => {
    const dataDir = await usedDataDir();
    const { path, offset } = lastRecordOf(dataDir);
    const bytes = readFileSync(path);
    const frame = bytes.subarray(offset);
    // The start of another record with the length of the last one, followed by the end of the file.
    const length = 8 + Number(frame.readBigUInt64LE(0) & 0xff_ffff_ffff_ffffn);
    const end = offset + Math.ceil(length / 8) * 8;
    frame.copy(bytes, end, 0, length - 4);
    writeFileSync(path, bytes);
    truncateSync(path, end + length - 4);
    const server = await startIn(dataDir);
    await expectAllKeys(server);
    const repair = server.log
      .split("\n")
      .find((line) => line.includes("truncated an incomplete record"));
    expect(JSON.parse(repair ?? "{}")).toMatchObject({
      level: "warn",
      msg: "truncated an incomplete record that a crash left at the end of the WAL",
      file: path,
      backup: `${path}.broken`,
      offset: end,
    });
    expect(statSync(`${path}.broken`).size).toBe(end + length - 4);
    await put(clientOf(server), "goes on");
  });

  test("the store is gone and the WAL begins at the beginning", async () => {
    const dataDir = await usedDataDir();
    rmSync(join(storeFile(dataDir), ".."), { recursive: true });
    await expectAllKeys(await startIn(dataDir));
  });

  test("the store is corrupt and the WAL begins at the beginning", async () => {
    const dataDir = await usedDataDir();
    truncateSync(storeFile(dataDir), 8192);
    await expectAllKeys(await startIn(dataDir));
    const kept = join(`${dirname(storeFile(dataDir))}.broken`, "data.mdb");
    expect(statSync(kept).size).toBe(8192);
  });

  test("it has recorded snapshots", async () => {
    const dataDir = await usedDataDir(withSnapshots, snapshotSaved);
    await expectAllKeys(await startIn(dataDir));
  });
});

test("nobody else may read the data", async () => {
  const dataDir = await stoppedMember();
  const store = join(storeFile(dataDir), "..");
  const mode = (path: string): string => (statSync(path).mode & 0o777).toString(8);
  const directories = [dataDir, join(dataDir, "member"), walDirectory(dataDir), store];
  expect(directories.map(mode)).toEqual(["700", "700", "700", "700"]);
  expect([...filesOf(store).keys()].map((name) => mode(join(store, name)))).toEqual([
    "600",
    "600",
    "600",
  ]);
  const segments = [...filesOf(walDirectory(dataDir)).keys()].filter((n) => n.endsWith(".wal"));
  for (const name of segments) expect(mode(join(walDirectory(dataDir), name))).toBe("600");
});
