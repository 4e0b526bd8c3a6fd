// SPDX-License-Identifier: Apache-2.0
//
// Corrupts one file of a member that is stopped or paused, at bytes that are in use.

import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { DiskFile } from "../../../src/base/contracts/disk.ts";
import {
  lmdbFormat,
  readStore,
  SalvageReader,
  unlessUnreadable,
} from "../../../src/core/backend/index.ts";
import { Snapshotter } from "../../../src/core/snap/index.ts";
import { listRecords } from "../../../src/core/wal/testing/list-records.ts";
import { type DataPaths, dataPaths } from "../../../src/member/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";

const SECTOR_BYTES = 512;
const PAGE_BYTES = 4096;
const META_PAGES = [0, 1];
/** The end of the WAL, where corruption looks like a torn write. */
const TAIL_BYTES = 1500;
const ATTEMPTS_MAX = 10_000;

export const fileKinds = ["store", "checksums", "WAL", "snapshot"] as const;
export const damageKinds = [
  "flipped bit",
  "zeroed sector",
  "swapped sectors",
  "truncation",
] as const;
export type FileKind = (typeof fileKinds)[number];
export type DamageKind = (typeof damageKinds)[number];

const disk = new NodeDisk();

interface Target {
  readonly path: string;
  /** A random offset in the part of the file that is in use. */
  readonly offset: () => number;
}

const targets: Record<FileKind, (paths: DataPaths, random: SeededRandom) => Target> = {
  store({ storeFile: path }, random) {
    const pages = usedNumbers(path);
    // Few pages are meta pages, but all others depend on them.
    const page = (): number => random.pick(random.chance(8) ? META_PAGES : pages);
    return { path, offset: () => page() * PAGE_BYTES + random.intBelow(PAGE_BYTES) };
  },
  WAL({ wal }, random) {
    const last = listRecords(disk, wal).at(-1);
    if (last === undefined) throw new Error(`${wal} has no records`);
    const end = last.offset + last.data.length;
    const span = random.chance(50) ? Math.min(TAIL_BYTES, end) : end;
    return { path: last.file, offset: () => end - random.intBelow(span) };
  },
  checksums: ({ store }, random) => wholeFile(join(store, "checksums"), random),
  snapshot: ({ data, snap }, random) =>
    wholeFile(join(snap, newestSnapshot(data) ?? "none.snap"), random),
};

/** Not the pages of a commit in progress, which have no checksums yet (ADR 46). */
function usedNumbers(path: string): number[] {
  const used = withFile(path, (file) => readStore(file).usedPages());
  return [...used.keys()].filter((page) => used[page] === 1);
}

/** The part of a leaf that has rows. Its free space may have old copies of those on other pages. */
export function rowsOn(page: Buffer): Buffer {
  const { LMDB_HEADER_BYTES, KIND_LEAF, PAGE_KIND, PAGE_UPPER } = lmdbFormat;
  const isLeaf = page.readUInt16LE(PAGE_KIND) === KIND_LEAF;
  return page.subarray(isLeaf ? LMDB_HEADER_BYTES + page.readUInt16LE(PAGE_UPPER) : page.length);
}

/** The pages that a member's store uses, by their position in the file. */
export function usedPages(dataDir: string): Map<number, Buffer> {
  const { storeFile } = dataPaths(dataDir, undefined);
  const bytes = readFileSync(storeFile);
  const starts = usedNumbers(storeFile).map((page) => page * PAGE_BYTES);
  return new Map(starts.map((start) => [start, bytes.subarray(start, start + PAGE_BYTES)]));
}

/** The positions of the last transaction's leaves, if a salvage reads the state before it, and that has lost its last rows (ADR 53). */
export function laterLeaves(dataDir: string): number[] {
  return withFile(dataPaths(dataDir, undefined).storeFile, (file) => {
    const reader = unlessUnreadable(() => new SalvageReader(file, { parses: () => true }));
    if (reader === undefined || reader.isNewest) return [];
    let lacksEnd = false;
    reader.each("key", { row: () => {}, gap: ({ to }) => (lacksEnd ||= to === undefined) });
    if (!lacksEnd) return [];
    return reader.looseLeaves.all.flatMap(({ number, isLater }) =>
      isLater ? number * PAGE_BYTES : [],
    );
  });
}

export function newestSnapshot(dataDir: string): string | undefined {
  return new Snapshotter(disk, dataPaths(dataDir, undefined).snap).list()[0];
}

function wholeFile(path: string, random: SeededRandom): Target {
  const size = withFile(path, (file) => file.size());
  return { path, offset: () => random.intBelow(size) };
}

function withFile<T>(path: string, use: (file: DiskFile) => T): T {
  const file = disk.open(path, "write");
  try {
    return use(file);
  } finally {
    file.close();
  }
}

/** Returns what was done, in words. */
export function damageFile(
  dataDir: string,
  fileKind: FileKind,
  kind: DamageKind,
  random: SeededRandom,
): string {
  const { path, offset } = targets[fileKind](dataPaths(dataDir, undefined), random);
  return withFile(path, (file) => {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const [at, other] = [offset(), offset()];
      // Most zeros are free space.
      if (file.read(at, 1)[0] === 0) continue;
      const done = damage(file, kind, at, other, random);
      if (done !== undefined) return `${basename(path)}: ${done}`;
    }
    throw new Error(`found no place for a ${kind} in ${path}`);
  });
}

/** Undefined if that would change nothing. */
function damage(file: DiskFile, kind: DamageKind, at: number, other: number, random: SeededRandom) {
  const sector = at - (at % SECTOR_BYTES);
  const bytes = file.read(sector, SECTOR_BYTES);
  switch (kind) {
    case "flipped bit": {
      const bit = random.intBelow(8);
      file.write(Uint8Array.of((bytes[at - sector] ?? 0) ^ (1 << bit)), at);
      return `bit ${bit} of byte ${at}`;
    }
    case "zeroed sector":
      file.write(new Uint8Array(bytes.length), sector);
      return `sector at ${sector}`;
    case "swapped sectors": {
      const otherSector = other - (other % SECTOR_BYTES);
      const otherBytes = file.read(otherSector, SECTOR_BYTES);
      if (Buffer.compare(bytes, otherBytes) === 0) return undefined;
      file.write(otherBytes, sector);
      file.write(bytes, otherSector);
      return `sectors at ${sector} and ${otherSector}`;
    }
    case "truncation": {
      const size = random.pick([at, sector, at - (at % PAGE_BYTES)]);
      file.truncate(size);
      return `to ${size} bytes`;
    }
  }
}

/** Changes so many bytes at each copy of a text in a file. */
export function overwrite(path: string, text: string, length: number): void {
  withFile(path, (file) => {
    const bytes = Buffer.from(file.read(0, file.size()));
    for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1))
      file.write(Buffer.alloc(length, "c"), at);
  });
}
