// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Simulates a power failure before every single disk operation of a first start, and of a start
// that repairs the state after an earlier power failure.

import { createHash } from "node:crypto";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { crashEverywhere } from "../../../test/support/harness/every-crash.ts";
import { StoreDisk } from "../../../test/support/harness/store-disk.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { isThorough } from "../../../test/support/harness/thorough.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import {
  type Backend,
  CorruptionError,
  lmdbFormat,
  openLmdbBackend,
} from "../../core/backend/index.ts";
import { type Entry, EntryType, encodeConfChange, encoded } from "../../core/raft/index.ts";
import { confChangeOf } from "../../core/replica/index.ts";
import { Wal } from "../../core/wal/index.ts";
import {
  bootstrapCluster,
  encodeMetadata,
  markLostEntries,
  markRejoining,
  OUTVOTED_TEXT,
  outvotedError,
  readMemberFiles,
  removeMemberFile,
} from "../../member/index.ts";
import { checkData } from "./check-data.ts";
import { markCorrupt } from "./corruption-record.ts";
import { type DataPaths, dataPaths, prepareDataDir } from "./data-dir.ts";
import { type OpenedMember, type OpenMemberOptions, openMember } from "./open-member.ts";
import { type LocalDisk, localDisk, type Rejoining, type StartPlan } from "./rejoin.ts";

const TIMEOUT_MS = 300_000;
const PAGE_BYTES = 4096;
const FOUNDING = {
  members: [{ name: "m", peerUrls: ["http://127.0.0.1:2380"] }],
  name: "m",
  token: "t",
};
const WAL = { segmentBytes: 4096 };
const PARTS: OpenMemberOptions = {
  bootstrapMode: { kind: "found", founding: async () => FOUNDING },
  logger: silentLogger,
  wal: WAL,
};
const KEY = Buffer.from("k");
const LAST = 5;
const SHARE = isThorough ? {} : { seeds: 1, stride: 5 };

class World {
  readonly disk = new StoreDisk();
  readonly paths: DataPaths;

  constructor(folder: string) {
    rmSync(folder, { recursive: true, force: true });
    this.disk.makeDirectory(folder);
    this.paths = dataPaths(join(folder, "d"), undefined);
  }

  async open(rejoining?: Rejoining): Promise<OpenedMember> {
    prepareDataDir(this.disk, this.paths, silentLogger);
    return openMember(this.disk, this.paths, { ...PARTS, rejoining });
  }

  /** Starts with `--rejoin`, stops, and returns the member's ID. */
  async rejoin(others: Rejoining): Promise<bigint> {
    const { backend, state } = await this.open(others);
    state.wal.close();
    await backend.close();
    return state.identity.memberId;
  }

  /** Starts and stops; returns the last entry, the stored data, and whether the store is synced. */
  async start(): Promise<readonly [number, string, boolean]> {
    const { backend, state } = await this.open();
    const stored = valueIn(backend);
    const last = state.storage.lastIndex();
    state.wal.close();
    await backend.close();
    return [last, stored, noteIn(readFileSync(this.paths.storeFile)) > 0];
  }

  /** Everything relevant for a start. */
  digest(at = this.paths.data): string {
    const hash = createHash("sha256");
    for (const name of this.disk.list(at)) {
      const path = join(at, name);
      const isDirectory = this.disk.stat(path)?.isDirectory === true;
      hash.update(`${name} `).update(isDirectory ? this.digest(path) : this.disk.readFile(path));
    }
    return hash.digest("hex");
  }

  /** The WAL of a member that was founded, with entries up to `LAST`, all committed. */
  writeLog(): void {
    const { identity, entries } = bootstrapCluster(FOUNDING.members, "m", "t");
    const more = Array.from({ length: LAST - entries.length }, (_, at): Entry => {
      return { type: 0, term: 1, index: entries.length + at + 1, data: new Uint8Array() };
    });
    const first = {
      hardState: { term: 1, vote: 0n, commit: LAST },
      entries: [...entries, ...more],
    };
    this.disk.makeDirectory(this.paths.snap);
    Wal.create(this.disk, this.paths.wal, encodeMetadata(identity), { ...WAL, first }).close();
  }
}

/** Skips states that were already checked, since starts take long. */
function once<W extends World>(check: (world: W) => Promise<void>): (world: W) => Promise<void> {
  const seen = new Set<string>();
  return async (world) => {
    const digest = world.digest();
    if (!seen.has(digest)) await check(world);
    seen.add(digest);
  };
}

const valueIn = (backend: Backend): string =>
  Buffer.from(backend.getCopy("meta", KEY) ?? []).toString();

/** The transaction known to be on disk. */
const noteIn = (store: Buffer): number =>
  Number(store.readBigInt64LE(PAGE_BYTES / 2 + lmdbFormat.META_TRANSACTION));

/** The file of a store that has applied the whole log. */
async function storeOfLog(): Promise<Buffer> {
  const directory = tempDir();
  const backend = await openLmdbBackend(directory);
  backend.put("meta", KEY, Buffer.from("stored"));
  backend.setConsistentIndex(LAST, 1);
  await backend.commit();
  await backend.close();
  return readFileSync(join(directory, lmdbFormat.DATA_FILE));
}

test(
  "a first start can be cut short at any moment: the next one founds the member, or goes on",
  async () => {
    const folder = tempDir();
    const steps = await crashEverywhere(
      {
        prepare: () => new World(folder),
        run: async (world) => void (await world.start()),
        check: once(async (world) => {
          expect(await world.start()).toEqual([1, "", true]);
          expect(world.disk.list(world.paths.snap)).toEqual(["store.lmdb"]);
        }),
      },
      SHARE,
    );
    expect(steps).toBeGreaterThan(20);
  },
  TIMEOUT_MS,
);

interface Left {
  readonly what: string;
  /** Turns a valid store into one after a power failure or a kill. */
  readonly corrupt: (store: Buffer) => Buffer;
  readonly found: string;
}

test.each<Left>([
  {
    what: "half written, when the WAL holds everything",
    corrupt: (store) => Buffer.from(store).fill(0, 2 * PAGE_BYTES),
    found: "",
  },
  {
    what: "never synced",
    corrupt: (store) => Buffer.from(store).fill(0, PAGE_BYTES / 2, PAGE_BYTES / 2 + 176),
    found: "stored",
  },
])(
  "a store that is $what is put right, and that can be cut short at any moment",
  async ({ corrupt, found }) => {
    const folder = tempDir();
    const store = corrupt(await storeOfLog());
    const steps = await crashEverywhere(
      {
        prepare: () => {
          const world = new World(folder);
          world.writeLog();
          world.disk.placeFile(world.paths.storeFile, store);
          return world;
        },
        run: async (world) => void (await world.start()),
        check: once(async (world) => {
          expect(await world.start()).toEqual([LAST, found, true]);
        }),
      },
      SHARE,
    );
    expect(steps).toBeGreaterThan(5);
  },
  TIMEOUT_MS,
);

test("a member that has lost entries starts again only without its cluster", async () => {
  const world = new World(join(tempDir(), "w"));
  const { disk, paths } = world;
  await world.start();
  markLostEntries(disk, paths, "the data is too old");
  await expect(world.open()).rejects.toThrow("the data is too old");
  const { backend, state } = await openMember(disk, paths, { ...PARTS, forceNewCluster: true });
  state.wal.close();
  await backend.close();
  await world.start();
});

test("a flag that has forced the last start is refused once the cluster has grown", async () => {
  const { disk, paths } = new World(join(tempDir(), "w"));
  prepareDataDir(disk, paths, silentLogger);
  let id = 0n;
  const start = async (forceNewCluster: boolean, adds?: "voter" | "learner"): Promise<void> => {
    const { backend, state } = await openMember(disk, paths, { ...PARTS, forceNewCluster });
    if (adds !== undefined) {
      const urls = { peerUrls: [`http://m${++id}:1`], clientUrls: [] };
      const member = { id, name: "", isLearner: adds === "learner", ...urls };
      const data = encoded(encodeConfChange, confChangeOf(0n, { kind: "add", member }));
      const index = state.storage.lastIndex() + 1;
      const entry = { type: EntryType.confChange, term: 1, index, data };
      state.wal.append({ term: 1, vote: 0n, commit: index }, [entry]);
    }
    state.wal.close();
    await backend.close();
  };
  await start(false, "voter");
  await start(true);
  await start(true, "learner");
  await start(true, "voter");
  const marker = join(paths.member, "forced");
  const refusal = `at http://m3:1; remove the flag to start as their member; if they are lost for good, delete ${marker} `;
  await expect(start(true)).rejects.toThrow(refusal);
  await expect(start(true)).rejects.toThrow(refusal);
  await start(false);
  await start(true, "voter");
  await expect(start(true)).rejects.toThrow("at http://m4:1;");
  disk.removeFile(marker);
  await start(true, "voter");
  const asEtcd = { ...PARTS, forceNewCluster: true, mayForceAgain: true };
  const { backend, state } = await openMember(disk, paths, asEtcd);
  state.wal.close();
  await backend.close();
});

test("only a forced start forgets that a majority has other keys", async () => {
  const world = new World(join(tempDir(), "w"));
  const { disk, paths } = world;
  await world.start();
  for (const finding of [
    new CorruptionError("earlier"),
    outvotedError(),
    new CorruptionError("later"),
  ])
    markCorrupt(disk, paths, finding, silentLogger);
  const options = { mayRejoin: false, logger: silentLogger, wal: WAL };
  const forced = { ...PARTS, forceNewCluster: true };
  // The start may still be refused after this check.
  checkData(disk, paths, { ...options, forceNewCluster: true }).wal.close();
  expect(() => checkData(disk, paths, options)).toThrow(OUTVOTED_TEXT);
  // The WAL has every entry, but the store is not rebuilt from it.
  await world.start();
  expect(readMemberFiles(disk, paths).corruption?.report).toContain(OUTVOTED_TEXT);
  const { backend, state } = await openMember(disk, paths, forced);
  state.wal.close();
  await backend.close();
  expect(readMemberFiles(disk, paths).corruption?.report).toBeUndefined();
});

const NEW_ID = 7n;

/** A cluster that removes the old ID, and is cut off before it adds the new one. */
class Others implements Rejoining {
  place: "started" | "removed" = "started";

  async plan(disk: LocalDisk): Promise<StartPlan> {
    const { state, identity } = await disk.inspect();
    if (state === "intact" && identity?.memberId === NEW_ID) return { kind: "resume" };
    disk.prepareChange(1n);
    const before = this.place;
    this.place = "removed";
    if (before === "started") throw new Error("cut off");
    return {
      kind: "join",
      isRejoin: true,
      joining: { identity: { memberId: NEW_ID, clusterId: 1n }, members: [] },
    };
  }
}

class LostWorld extends World {
  readonly others = new Others();

  override digest(at?: string): string {
    return `${this.others.place} ${super.digest(at)}`;
  }
}

test.each([
  ["all of its data", false, () => {}],
  [
    "some entries",
    true,
    (world: World) => {
      world.writeLog();
      markLostEntries(world.disk, world.paths, "the data is too old");
    },
  ],
])(
  "a member that has lost %s joins again, and that can be cut short at any moment",
  async (_, hasOldData, lose) => {
    const folder = tempDir();
    const steps = await crashEverywhere(
      {
        prepare: () => {
          const world = new LostWorld(folder);
          world.disk.makeDirectory(world.paths.member);
          lose(world);
          return world;
        },
        run: async (world) => {
          await expect(world.rejoin(world.others)).rejects.toThrow();
          await world.rejoin(world.others);
        },
        check: once(async (world) => {
          if (world.others.place === "started") await world.rejoin(world.others).catch(() => {});
          expect(await world.rejoin(world.others)).toBe(NEW_ID);
          const previous = dataPaths(join(world.paths.member, "previous"), undefined);
          expect(Wal.exists(world.disk, previous.wal)).toBe(hasOldData);
          // A member removes its marker when it serves. From then on it is like any other.
          removeMemberFile(world.disk, world.paths, "rejoining");
          expect(await world.start()).toEqual([0, "", true]);
        }),
      },
      { ...SHARE, stride: isThorough ? 1 : 13 },
    );
    expect(steps).toBeGreaterThan(20);
  },
  TIMEOUT_MS,
);

const resuming: Rejoining = { plan: async () => ({ kind: "resume" }) };

test("a member resumes despite its rejoin marker, but not with lost entries", async () => {
  const world = new World(join(tempDir(), "w"));
  const id = await world.rejoin(resuming);
  markRejoining(world.disk, world.paths, 0xc1n);
  expect(await world.rejoin(resuming)).toBe(id);
  await expect(world.start()).rejects.toThrow("about to rejoin cluster c1");
  markLostEntries(world.disk, world.paths, "the data is too old");
  await expect(world.rejoin(resuming)).rejects.toThrow("the data is too old");
});

test("other files in the WAL directory stop a rejoin before it changes the cluster", async () => {
  const world = new LostWorld(join(tempDir(), "w"));
  const foreign = join(world.paths.wal, "photos");
  world.disk.makeDirectory(foreign);
  await expect(world.rejoin(world.others)).rejects.toThrow("not part of a WAL (photos)");
  expect([world.others.place, world.disk.stat(foreign)?.isDirectory]).toEqual(["started", true]);
});

test("a member rejoins although its WAL directory has only a preallocated segment", async () => {
  const world = new LostWorld(join(tempDir(), "w"));
  world.others.place = "removed";
  world.disk.makeDirectory(world.paths.wal);
  world.disk.placeFile(join(world.paths.wal, "0.tmp"), Buffer.alloc(8));
  expect(await world.rejoin(world.others)).toBe(NEW_ID);
});

test("other files where a separate WAL directory would be moved to stop a rejoin", () => {
  const world = new World(join(tempDir(), "w"));
  const { disk } = world;
  const paths = dataPaths(world.paths.data, `${world.paths.data}-wal`);
  prepareDataDir(disk, paths, silentLogger);
  disk.makeDirectory(join(`${paths.wal}.previous`, "photos"));
  expect(() => localDisk(disk, paths).prepareChange(1n)).toThrow("not part of a WAL (photos)");
  expect(readMemberFiles(disk, paths).rejoining).toBeUndefined();
});

test("the data that a rejoin moves aside stays marked as contradicted", async () => {
  const world = new LostWorld(join(tempDir(), "w"));
  const { disk, paths, others } = world;
  world.writeLog();
  disk.placeFile(paths.storeFile, await storeOfLog());
  markCorrupt(disk, paths, outvotedError(), silentLogger);
  others.place = "removed";
  expect(await world.rejoin(others)).toBe(NEW_ID);
  const previous = dataPaths(join(paths.member, "previous"), undefined);
  const kinds = [previous, paths].map((each) => readMemberFiles(disk, each).corruption?.kind);
  expect(kinds).toEqual(["contradicted", undefined]);
});
