// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// The invariants of ADR 47. The files of a member are corrupted in every place, the real start
// classifies them, and the model explores what follows from each result.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { DiskError } from "../../../src/base/contracts/disk.ts";
import { silentLogger } from "../../../src/base/contracts/logger.ts";
import { ForwardingDisk } from "../../../src/base/forwarding-disk.ts";
import { openLmdbBackend } from "../../../src/core/backend/index.ts";
import { EMPTY_CONF_STATE } from "../../../src/core/raft/index.ts";
import * as real from "../../../src/core/startup/index.ts";
import { segmentName } from "../../../src/core/wal/format.ts";
import { Wal } from "../../../src/core/wal/index.ts";
import {
  dataPaths,
  encodeMetadata,
  markCorruption,
  writeFingerprintFile,
} from "../../../src/member/index.ts";
import { checkData } from "../../../src/server/bootstrap/check-data.ts";
import { CorruptDataDirError } from "../../../src/server/bootstrap/data-dir.ts";
import { localData } from "../../../src/server/bootstrap/index.ts";
import { SimDisk } from "../../support/harness/sim-disk.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { sampleEntries } from "../../support/harness/wal-builder.ts";
import { exploreAll } from "./explore.ts";
import { afterFaults, type DiskKind, ORIGINAL_CLUSTER, triples } from "./scenarios.ts";
import { initialId } from "./world.ts";

const PATHS = dataPaths("/d", undefined);
const SEGMENT = join(PATHS.wal, segmentName(0, 0));
const IDENTITY = { clusterId: BigInt(ORIGINAL_CLUSTER), memberId: BigInt(initialId(2)) };
const SECTOR = 512;
const APPLIED = 2;
const LAST = 4;
/** Synced after the last entry. */
const VOTE = { term: 2, vote: 7n, commit: APPLIED };
const START = { mayRejoin: true, logger: silentLogger, wal: { segmentBytes: 4096 } };

type Files = ReadonlyMap<string, Uint8Array>;

/** A member that has acknowledged two entries and a vote of which its store knows nothing. */
async function memberFiles(recordsSyncedEnd: boolean): Promise<Files> {
  const disk = new SimDisk();
  disk.makeDirectory(PATHS.member);
  writeFingerprintFile(disk, PATHS, { identity: IDENTITY, initialFingerprint: undefined });
  const options = { ...START.wal, recordsSyncedEnd };
  const wal = Wal.create(disk, PATHS.wal, encodeMetadata(IDENTITY), options);
  const durable = { isDurable: true, patienceMs: 0 };
  await wal.commit({ ...VOTE, term: 1 }, sampleEntries(1, APPLIED + 1), durable);
  wal.saveSnapshot(1, 1, EMPTY_CONF_STATE);
  await wal.commit(undefined, sampleEntries(APPLIED + 1, LAST + 1, { bytes: 700 }), durable);
  await wal.commit(VOTE, [], durable);
  const paths = [...disk.list(PATHS.wal).map((name) => join(PATHS.wal, name)), "/d/member/origin"];
  storeFiles ??= await createStore();
  return new Map([...paths.map((path) => [path, disk.readFile(path)] as const), ...storeFiles]);
}

let storeFiles: Files | undefined;

async function createStore(): Promise<Files> {
  const directory = tempDir();
  const backend = await openLmdbBackend(directory);
  backend.setConsistentIndex(APPLIED, 1);
  await backend.commit();
  await backend.close();
  const names = readdirSync(directory).filter((name) => name !== "lock.mdb");
  return new Map(
    names.map((name) => [join(PATHS.store, name), readFileSync(join(directory, name))]),
  );
}

function diskWith(files: Files): SimDisk {
  const disk = new SimDisk();
  for (const [path, bytes] of files) disk.placeFile(path, bytes);
  return disk;
}

/** The file with each kind of damage in each `step` of its used bytes. */
function* corruptions(whole: Uint8Array, step: number): Generator<Uint8Array> {
  const used = whole.findLastIndex((byte) => byte !== 0) + 1;
  for (let at = 0; at < used; at += step) {
    yield whole.with(at, (whole[at] ?? 0) ^ (1 << (at % 7)));
    yield whole.subarray(0, at);
    yield Uint8Array.from(whole).fill(0, at);
  }
  for (let at = 0; at < Math.min(used, whole.length - SECTOR, 20 * SECTOR); at += SECTOR) {
    yield Uint8Array.from(whole).fill(0, at, at + SECTOR);
    const swapped = Uint8Array.from(whole).copyWithin(at, at + SECTOR, at + 2 * SECTOR);
    swapped.set(whole.subarray(at, at + SECTOR), at + SECTOR);
    yield swapped;
  }
}

/** What a start makes of this disk. */
function classify(disk: SimDisk): DiskKind {
  try {
    const { start, entries, hardState } = checkData(disk, PATHS, START);
    const hasAll = start.index + entries.length === LAST && hardState.term === VOTE.term;
    return hasAll ? "intact" : "rolled back unnoticed";
  } catch (error) {
    if (!(error instanceof CorruptDataDirError)) throw error;
    const local = localData(disk, PATHS, "proven");
    expect(local).toMatchObject({ state: "incomplete", identity: IDENTITY });
    return "rolled back";
  }
}

function resultsOf(files: Files, path: string, step: number): DiskKind[] {
  const results = new Set<DiskKind>();
  for (const bytes of corruptions(files.get(path) ?? new Uint8Array(), step)) {
    results.add(classify(diskWith(new Map([...files, [path, bytes]]))));
  }
  return [...results].sort();
}

function explore(results: readonly DiskKind[]): number {
  const all = [...triples([...new Set<DiskKind>([...results, "intact", "lagging"])])];
  return exploreAll(
    real,
    all.flatMap((kinds) => afterFaults(real, kinds, 0) ?? []),
  );
}

test("corruption of any file loses no acknowledged write, and the cluster recovers", async () => {
  const files = await memberFiles(true);
  expect(classify(diskWith(files))).toBe("intact");
  const results = [...files].flatMap(([path, { length }]) => {
    const step = Math.ceil(length / (isThorough ? 4096 : 60));
    return resultsOf(files, path, step);
  });
  expect(results).toContain("rolled back");
  expect(explore(results)).toBeGreaterThan(40);
});

test("the model finds the lost write when the WAL's synced end is not recorded", async () => {
  const results = resultsOf(await memberFiles(false), SEGMENT, 200);
  expect(() => explore(results)).toThrow("without committed entries");
});

test("a write that a power failure tears at any step is no corruption", async () => {
  const files = await memberFiles(true);
  for (let seed = 1; seed <= 40; seed++) {
    const disk = diskWith(files);
    const { wal } = checkData(disk, PATHS, {
      ...START,
      wal: { ...START.wal, recordsSyncedEnd: true },
    });
    const entries = sampleEntries(LAST + 1, LAST + 2, { bytes: 1500 });
    await wal.commit(undefined, entries, { isDurable: seed % 4 === 0, patienceMs: 0 });
    disk.crash({ seed });
    expect(() => checkData(disk, PATHS, START), `seed ${seed}`).not.toThrow();
  }
});

test.each([
  ["EIO", SEGMENT],
  ["EACCES", SEGMENT],
  ["EIO", PATHS.storeFile],
  ["EACCES", PATHS.storeFile],
])("%s for %s is no corruption", async (code, failing) => {
  const disk = new ForwardingDisk(diskWith(await memberFiles(true)));
  const open = disk.open.bind(disk);
  disk.open = (path, mode) => {
    if (path !== failing) return open(path, mode);
    throw new DiskError("open", path, Object.assign(new Error(code), { code }));
  };
  expect(() => checkData(disk, PATHS, START)).toThrow(code);
  expect(() => checkData(disk, PATHS, START)).not.toThrow(CorruptDataDirError);
});

test("a member without peers starts despite a report that its store refutes, but despite a lost WAL end only if forced", async () => {
  const files = await memberFiles(true);
  const disk = diskWith(
    new Map([...files, [SEGMENT, files.get(SEGMENT)?.subarray(0, 1200) ?? Uint8Array.of()]]),
  );
  markCorruption(disk, PATHS, { kind: "damaged", report: "a wrong page" });
  expect(() => checkData(disk, PATHS, START)).toThrow("a wrong page");
  const unhelped = { ...START, mayRejoin: false };
  expect(() => checkData(disk, PATHS, unhelped)).toThrow("it was synced up to");
  expect(checkData(disk, PATHS, { ...unhelped, forceNewCluster: true }).entries).toHaveLength(2);
  expect(classify(disk)).toBe("rolled back unnoticed");
});
