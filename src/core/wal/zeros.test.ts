// SPDX-License-Identifier: Apache-2.0

import { describe, expect, test } from "vitest";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { sampleEntry, WAL_DIRECTORY } from "../../../test/support/harness/wal-builder.ts";
import type { Entry } from "../raft/index.ts";
import { listSegments, Wal } from "./index.ts";

const SMALL = 8 * 1024;
const LARGE = 32 * 1024;

function repeated(count: number, ...sizes: number[]): number[] {
  return Array.from({ length: count }, () => sizes).flat();
}

class Writer {
  readonly disk = new SimDisk();
  readonly entries: Entry[] = [];
  readonly #wal: Wal;
  #batchesWithZeros = 0;

  constructor(segmentBytes = 8 << 20) {
    const open = this.disk.open.bind(this.disk);
    this.disk.open = (...parameters) => {
      const file = open(...parameters);
      const commit = file.commit.bind(file);
      file.commit = (bytes, position, options) => {
        if (options.zeros > 0) this.#batchesWithZeros++;
        return commit(bytes, position, options);
      };
      return file;
    };
    this.#wal = Wal.create(this.disk, WAL_DIRECTORY, Buffer.from("metadata"), { segmentBytes });
  }

  /** Syncs a batch of each size, and counts the writes of zeros to this segment and the next. */
  async commit(sizes: readonly number[], { withCommitIndexes = false } = {}) {
    const { fill } = this.disk.counts;
    this.#batchesWithZeros = 0;
    for (const bytes of sizes) {
      const entry = sampleEntry(this.entries.length + 1, { bytes });
      this.entries.push(entry);
      await this.#wal.commit(undefined, [entry], { isDurable: true, patienceMs: 0 });
      if (!withCommitIndexes) continue;
      const state = { term: 1, vote: 0n, commit: entry.index };
      await this.#wal.commit(state, [], { isDurable: false, patienceMs: 0 });
    }
    await new Promise(setImmediate);
    return { current: this.#batchesWithZeros, next: this.disk.counts.fill - fill };
  }
}

describe("zeros ahead of the records", () => {
  test("are written for small batches, and despite a single large one", async () => {
    const writer = new Writer();
    expect(await writer.commit(repeated(30, SMALL))).toEqual({ current: 1, next: 1 });
    expect(await writer.commit([100_000])).toMatchObject({ current: 1 });
  });

  test.each([
    ["large batches", repeated(30, LARGE), false],
    ["small batches between large ones", repeated(15, 100, 2 * LARGE), false],
    ["commit indexes, which are not synced", repeated(40, 24 * 1024), true],
  ])("are not written for %s", async (_name, sizes, withCommitIndexes) => {
    const writer = new Writer();
    await writer.commit(repeated(20, LARGE));
    expect(await writer.commit(sizes, { withCommitIndexes })).toEqual({ current: 0, next: 0 });
  });

  test("are written again when the load has ended", async () => {
    const writer = new Writer();
    await writer.commit(repeated(30, LARGE));
    expect(await writer.commit(repeated(20, 100))).toMatchObject({ current: 1 });
  });

  test("replace no record when the load changes, in this segment or the next", async () => {
    const segmentBytes = 1 << 20;
    const writer = new Writer(segmentBytes);
    await writer.commit(repeated(4, ...repeated(20, LARGE), ...repeated(20, 1000)));
    const { disk, entries } = writer;
    disk.crash({ seed: 1 });
    expect(listSegments(disk, WAL_DIRECTORY)).toHaveLength(3);
    const opened = Wal.open(disk, WAL_DIRECTORY, { index: 0, term: 0 }, { segmentBytes });
    const text = ({ data }: Entry): string => Buffer.from(data).toString();
    expect(opened.entries.map(text)).toEqual(entries.map(text));
  });
});
