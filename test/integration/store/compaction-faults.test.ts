// SPDX-License-Identifier: Apache-2.0
// @module-tag store
//
// Crashes and a full disk during a compaction, in the shipped configuration. After a restart the member
// has every acknowledged write, finishes the compaction unasked, and equals a member without faults.

import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import type { Failpoint } from "../../../src/base/failpoint-names.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { metricsText } from "../../support/harness/metrics.ts";
import { asShipped, type ServerCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { mayMount, SmallDisk } from "../../support/harness/small-disk.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { clientOf, freshDataDir, ownServer, startIn } from "../members/members.ts";
import {
  LAST,
  LOADED,
  LOADED_ROWS,
  revisionOf,
  servedState,
  storedState,
  writeHistory,
} from "../undo/compacted-history.ts";

const root = join(import.meta.dirname, "../../..");
const TARGET = LOADED - 2;
/** The shipped interval. */
const FLAGS = ["--backup-interval=1h"];
/** A compaction stops after its first slice. */
const PAUSED = "--compaction-sleep-interval=1h";
/** By then some rows are removed on disk, and most are not. */
const FOURTH = "3*off->panic";
/** Enough for the first commit of removals, and not for all. */
const ROOM_BYTES = 128 * 1024;

let build = "";
let faultless: Awaited<ReturnType<typeof finalState>>;

beforeAll(async () => {
  const builds = join(root, "test/stress/failpoints/build");
  mkdirSync(builds, { recursive: true });
  build = mkdtempSync(join(builds, "compaction-"));
  const words = ["scripts/build.ts", "--failpoints", `--subfolder=${basename(build)}`];
  execFileSync(process.execPath, words, { cwd: root });

  await using stack = new AsyncDisposableStack();
  const server = await ServerProcess.start(asShipped(ownServer()), { args: FLAGS });
  stack.defer(() => server.dispose());
  const client = stack.adopt(new GrpcClient(server.endpoint), (each) => each.close());
  await writeHistory(client, 1, LOADED);
  await client.unary(KVService.compact, { revision: TARGET, physical: true });
  faultless = await finalState(server, client);
  expect(faultless.served).toMatchObject({ revision: LAST, compactRevision: TARGET });
});

afterAll(() => rmSync(build, { recursive: true, force: true }));

/** Writes the rest of the history, and stops the member. */
async function finalState(server: ServerProcess, client: GrpcClient) {
  await writeHistory(client, await revisionOf(client), LAST);
  const served = await servedState(client);
  await server.kill("SIGTERM");
  return { served, stored: await storedState(server.dataDir) };
}

function withFailpoints(variable: string): ServerCommand {
  const words = ["env", variable, process.execPath, join(build, "bin/etcdx"), "server"];
  return asShipped({ name: "etcdx", words });
}

/** A member that has the history up to `LOADED`, and whose failpoints can be set. */
async function loadedMember(dataDir: string, args: readonly string[] = FLAGS) {
  const address = `127.0.0.1:${await freePort()}`;
  const command = withFailpoints(`GOFAIL_HTTP=${address}`);
  const server = await startIn(dataDir, { command, args });
  const client = clientOf(server);
  expect(await writeHistory(client, 1, LOADED)).toBe(LOADED);
  const setFailpoint = async (name: Failpoint, body: string): Promise<void> => {
    expect((await fetch(`http://${address}/${name}`, { method: "PUT", body })).status).toBe(204);
  };
  return { server, client, setFailpoint };
}

/** The member may be gone before it responds. */
async function requestCompaction(client: GrpcClient, revision: number): Promise<void> {
  await client.unary(KVService.compact, { revision }).catch(() => {});
}

async function expectCrash(server: ServerProcess, name: Failpoint): Promise<void> {
  expect(await server.exited()).toEqual({ code: null, signal: "SIGKILL" });
  expect(server.log).toContain(`failpoint panic: ${name}`);
}

/** Leaves a member that was killed between two commits of the compaction at `revision`. */
async function crashInRemoval(dataDir: string, revision: number, args = FLAGS): Promise<void> {
  const { server, client, setFailpoint } = await loadedMember(dataDir, args);
  // This commits the history, so that the commits after it are the compaction's.
  await client.unary(MaintenanceService.defragment, {});
  await setFailpoint("afterCommit", FOURTH);
  await requestCompaction(client, revision);
  await expectCrash(server, "afterCommit");
  const stored = await storedState(dataDir);
  expect(stored).toMatchObject({ scheduled: revision, finished: -1 });
  expect(stored.rows).toBeLessThan(LOADED_ROWS);
}

async function expectRecovery(dataDir: string, acknowledged: number, args = FLAGS): Promise<void> {
  const server = await startIn(dataDir, { command: asShipped(ownServer()), args });
  const client = clientOf(server);
  expect(await revisionOf(client)).toBeGreaterThanOrEqual(acknowledged);
  const metrics = () => metricsText(server.url);
  await expect.poll(metrics).toMatch(/^etcd_debugging_mvcc_db_compaction_last [1-9]/m);
  expect(await finalState(server, client)).toEqual(faultless);
}

test.each<[string, Failpoint, string]>([
  ["before it is scheduled in the store", "compactBeforeCommitScheduledCompact", "panic"],
  ["in the flush of the index that it waits for", "xIndexBetweenTxns", "1*off->panic"],
  ["while it searches rows", "compactAfterCommitScheduledCompact", "3*off->panic"],
  ["before its end is committed", "compactAfterSetFinishedCompact", "panic"],
])("a compaction among writes survives a crash %s", async (_step, name, terms) => {
  const dataDir = freshDataDir();
  const { server, client, setFailpoint } = await loadedMember(dataDir);
  await setFailpoint(name, terms);
  const compaction = requestCompaction(client, TARGET);
  const acknowledged = await writeHistory(client, LOADED, LAST);
  await compaction;
  await expectCrash(server, name);
  await expectRecovery(dataDir, acknowledged);
});

test("a compaction survives a crash between two commits of its removals", async () => {
  const dataDir = freshDataDir();
  await crashInRemoval(dataDir, TARGET);
  await expectRecovery(dataDir, LOADED);
});

test("compactions that were merged behind a running one survive a crash", async () => {
  const dataDir = freshDataDir();
  const { server, client, setFailpoint } = await loadedMember(dataDir);
  await setFailpoint("compactBeforeSetFinishedCompact", "1*off->panic");
  await Promise.all([30, 50, TARGET].map((revision) => requestCompaction(client, revision)));
  await expectCrash(server, "compactBeforeSetFinishedCompact");
  expect(await storedState(dataDir)).toMatchObject({ scheduled: TARGET, finished: 30 });
  await expectRecovery(dataDir, LOADED);
});

test("a half-done compaction that a restart has merged with the next survives a crash", async () => {
  const dataDir = freshDataDir();
  await crashInRemoval(dataDir, 50);
  const command = asShipped(ownServer());
  const server = await startIn(dataDir, { command, args: [...FLAGS, PAUSED] });
  const client = clientOf(server);
  await client.unary(KVService.compact, { revision: TARGET });
  expect(await writeHistory(client, LOADED, LAST)).toBe(LAST);
  await server.kill("SIGTERM");
  const crashing = withFailpoints(`GOFAIL_FAILPOINTS=afterCommit=${FOURTH}`);
  await expectCrash(
    await ServerProcess.runToEnd(crashing, { dataDir, args: FLAGS }),
    "afterCommit",
  );
  expect(await storedState(dataDir)).toMatchObject({ scheduled: TARGET, finished: -1 });
  await expectRecovery(dataDir, LAST);
});

const testOnSmallDisk = test.runIf(orLeftOut(mayMount, "a full disk needs root and loop devices"));

/** The WAL and the backups are on another disk, so that it is the store's write that fails. */
async function smallDisk() {
  const folder = tempDir();
  const disk = await SmallDisk.mount(join(folder, "disk"));
  onTestFinished(() => disk.unmount());
  const args = [...FLAGS, `--wal-dir=${folder}/wal`, `--backup-dir=${folder}/backups`];
  return { disk, dataDir: join(disk.path, "data"), args };
}

async function expectStopForSpace(server: ServerProcess): Promise<void> {
  expect(await server.exited()).toEqual({ code: 1, signal: null });
  expect(server.log).toMatch(/data\.mdb: no space left on device/);
}

testOnSmallDisk("a compaction that fills the disk is finished when there is space", async () => {
  const { disk, dataDir, args } = await smallDisk();
  const { server, client } = await loadedMember(dataDir, args);
  // A compaction at the first revision flushes the index; the defragmentation leaves no free pages.
  await client.unary(KVService.compact, { revision: 1, physical: true });
  await client.unary(MaintenanceService.defragment, {});
  // The space of the old store is free only when it is closed, and the journal is committed.
  const mappings = () => readFileSync(`/proc/${server.pid}/maps`, "utf8");
  await expect.poll(mappings).not.toContain(".mdb (deleted)");
  execFileSync("sync", ["--file-system", disk.path]);
  await disk.fill(ROOM_BYTES);
  await requestCompaction(client, TARGET);
  await expectStopForSpace(server);
  disk.free();
  const stored = await storedState(dataDir);
  expect(stored).toMatchObject({ scheduled: TARGET, finished: 1 });
  expect(stored.rows).toBeLessThan(LOADED_ROWS);
  await expectRecovery(dataDir, LOADED, args);
});

testOnSmallDisk("a compaction survives a crash, and then a full disk among writes", async () => {
  const { disk, dataDir, args } = await smallDisk();
  await crashInRemoval(dataDir, TARGET, args);
  const command = asShipped(ownServer());
  const server = await startIn(dataDir, { command, args: [...args, PAUSED] });
  await disk.fill();
  const acknowledged = await writeHistory(clientOf(server), LOADED, LAST);
  expect(acknowledged).toBeGreaterThan(LOADED);
  await expectStopForSpace(server);
  await disk.cutPower();
  disk.free();
  await expectRecovery(dataDir, acknowledged, args);
});
