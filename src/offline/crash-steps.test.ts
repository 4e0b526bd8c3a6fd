// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Simulates a power failure before every single disk operation of a restore, or of defragmenting an
// etcd database. LMDB writes our own store itself: tests with kills cover its defragmentation.

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { crashEverywhere } from "../../test/support/harness/every-crash.ts";
import { HalfRealDisk } from "../../test/support/harness/half-real-disk.ts";
import { isThorough } from "../../test/support/harness/thorough.ts";
import { LmdbFile } from "../core/backend/index.ts";
import { BoltReader, checkBolt } from "../core/bolt/index.ts";
import { databaseStatus } from "../core/etcd-db/index.ts";
import { lastValidSnapshot } from "../core/wal/index.ts";
import { dataPaths } from "../member/index.ts";
import type { buildInWorker } from "./build/build-in-worker.ts";
import { buildDefragmented } from "./build/defragment-build.ts";
import { buildRestored, type DirectoryFormat } from "./build/restore-build.ts";
import { defragmentMember } from "./defragment.ts";
import { checkTargets, type RestoreRequest, restoredMembers, restoreSnapshot } from "./restore.ts";

const snapshot = readFileSync(
  new URL("../../test/support/fixtures/etcd-3.7.1/snapshot.db", import.meta.url),
);
const outside = { report: () => {}, note: () => {}, signal: new AbortController().signal };
const DATABASE_BYTES = 57_344;
const TIMEOUT_MS = 300_000;

/** The contents of a restore's target, and the place of the WAL. */
interface Target {
  readonly isThere: boolean;
  readonly log: string;
}

class World {
  readonly disk = new HalfRealDisk();
  readonly folder: string;
  readonly format: DirectoryFormat;
  readonly log: string;

  constructor(folder: string, format: DirectoryFormat, { isThere, log }: Target) {
    this.folder = folder;
    this.format = format;
    this.log = log === "" ? "" : join(folder, log);
    rmSync(folder, { recursive: true, force: true });
    this.disk.makeDirectory(folder);
    if (isThere) this.disk.makeDirectory(join(folder, "made"));
    this.disk.placeFile(join(folder, "s.db"), snapshot);
  }

  async restore(): Promise<void> {
    const { disk, folder, format, log } = this;
    const request: RestoreRequest = {
      ...{ snapshot: join(folder, "s.db"), dataDir: join(folder, "made"), walDir: log, format },
      ...{ name: "default", initialCluster: "default=http://localhost:2380", token: "t" },
      advertisePeerUrls: "http://localhost:2380",
      ...{ skipsHashCheck: true, bumpRevision: 0 },
    };
    const build: typeof buildInWorker = async (order) => {
      if (order.kind !== "restore") throw new Error("nothing else is ordered");
      await buildRestored(disk, order, { progress: () => {}, note: () => {} });
    };
    checkTargets(disk, request);
    await restoreSnapshot(disk, request, await restoredMembers(request), outside, build);
  }

  /** Whether the directory exists; it is complete then. */
  isMade(): boolean {
    const { disk, folder, format, log } = this;
    const paths = dataPaths(join(folder, "made"), log || undefined);
    expect(Buffer.from(disk.readFile(join(folder, "s.db"))).equals(snapshot)).toBe(true);
    if (disk.stat(paths.member) === undefined) return false;
    expect(lastValidSnapshot(disk, paths.wal)).toMatchObject({ index: 1, term: 1 });
    expect(disk.list(paths.snap).filter((name) => name.endsWith(".snap"))).toHaveLength(1);
    if (format === "go") {
      const reader = new BoltReader(disk.open(paths.goDatabase, "read"));
      expect(checkBolt(reader).findings).toEqual([]);
    } else {
      const problems: string[] = [];
      new LmdbFile(disk.open(paths.storeFile, "read")).check((problem) => problems.push(problem));
      expect(problems).toEqual([]);
    }
    return true;
  }
}

const PLACES = {
  "where nothing is": { isThere: false, log: "" },
  "into a directory that is there": { isThere: true, log: "" },
  "into one, with the WAL beside `member`": { isThere: true, log: "made/log" },
} as const;

test.each([
  ["go", "where nothing is"],
  ["etcdx", "where nothing is"],
  ["go", "into a directory that is there"],
  ["go", "into one, with the WAL beside `member`"],
] as const)(
  "a restore in format %s %s leaves all or nothing, and can be done again",
  async (format, place) => {
    const folder = mkdtempSync(join(tmpdir(), "restore-crash-"));
    const found = new Set<boolean>();
    const steps = await crashEverywhere(
      {
        prepare: () => new World(folder, format, PLACES[place]),
        run: (world) => world.restore(),
        check: async (world) => {
          const isMade = world.isMade();
          found.add(isMade);
          if (!isMade) await world.restore();
          expect(world.isMade()).toBe(true);
          expect(world.disk.list(folder)).toEqual(["made", "s.db"]);
          const parts = world.log === "" ? ["member"] : ["log", "member"];
          // If a restore was complete when the power failed, its temporary directory may be left.
          const left = isMade ? [".unfinished"] : [];
          const names = world.disk.list(join(folder, "made"));
          expect(names.filter((name) => !left.includes(name))).toEqual(parts);
        },
      },
      isThorough ? { seeds: 3 } : { seeds: 1, stride: 13 },
    );
    rmSync(folder, { recursive: true });
    expect([...found]).toEqual([false, true]);
    expect(steps).toBeGreaterThan(20);
  },
  TIMEOUT_MS,
);

interface Prepared {
  readonly disk: HalfRealDisk;
}

test("a defragmentation of Go's database leaves the old one or the new one", async () => {
  const folder = mkdtempSync(join(tmpdir(), "defragment-crash-"));
  const paths = dataPaths(folder, undefined);
  const stored = snapshot.subarray(0, DATABASE_BYTES);
  const statusIn = (disk: HalfRealDisk): unknown => {
    const reader = new BoltReader(disk.open(paths.goDatabase, "read"));
    expect(checkBolt(reader).findings).toEqual([]);
    return { ...databaseStatus(reader), totalSizeBytes: 0 };
  };
  const defragment = (disk: HalfRealDisk): Promise<void> =>
    defragmentMember(
      disk,
      { dataDir: folder, lockWaitMs: 1 },
      { ...outside, begun: () => {}, done: () => {} },
      async (order) => {
        if (order.kind !== "defragment") throw new Error("nothing else is ordered");
        buildDefragmented(disk, order, () => {});
      },
    );
  const prepare = (): Prepared => {
    const disk = new HalfRealDisk();
    disk.makeDirectory(paths.snap);
    disk.placeFile(paths.goDatabase, stored);
    return { disk };
  };
  const whole = statusIn(prepare().disk);
  const sizes = new Set<number | undefined>();
  const scenario = {
    prepare,
    run: ({ disk }: Prepared) => defragment(disk),
    check: async ({ disk }: Prepared) => {
      sizes.add(disk.stat(paths.goDatabase)?.size);
      expect(statusIn(disk)).toEqual(whole);
      await defragment(disk);
      expect(disk.list(paths.snap)).toEqual(["db"]);
      expect(statusIn(disk)).toEqual(whole);
    },
  };
  const steps = await crashEverywhere(scenario, isThorough ? {} : { seeds: 2 });
  rmSync(folder, { recursive: true });
  expect(sizes.size).toBe(2);
  expect(steps).toBeGreaterThan(4);
});
