// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { closeSync, openSync, readFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { mainOf } from "../../base/revision-key.ts";
import { CorruptionError, openLmdbBackend } from "../backend/index.ts";
import { MvccStore } from "./store.ts";

const PAGE = 4096;
const NONE = new Uint8Array(0);
/** Values of three pages, and of one. */
const [LONG, SHORT] = [10_000, 3000];

async function opened() {
  const directory = tempDir();
  const backend = await openLmdbBackend(directory);
  onTestFinished(() => backend.close());
  const store = new MvccStore(backend);
  const write = (key: string, mark?: string, bytes = 10): void => {
    const txn = store.write();
    if (mark === undefined) txn.deleteRange(Buffer.from(key), NONE);
    else txn.put(Buffer.from(key), Buffer.from(mark.padEnd(bytes, "x")), 0n);
    txn.end();
  };
  /** Overwrites a sector of the pages of the value that begins with `mark`. */
  const corrupt = async (mark: string, offset: number): Promise<void> => {
    await backend.commit();
    const path = join(directory, "data.mdb");
    const first = Math.floor(readFileSync(path).indexOf(mark) / PAGE) * PAGE;
    const descriptor = openSync(path, "r+");
    writeSync(descriptor, Buffer.alloc(512, 0xee), 0, 512, first + offset);
    closeSync(descriptor);
  };
  const compact = async (revision = store.currentRevision): Promise<void> => {
    store.compact(revision);
    while (store.isCompacting) {
      expect(store.isCompactionSuspended).toBe(false);
      try {
        if (store.compactStep({ maxOperations: 2 }).waits) await backend.indexWritten();
      } catch (error) {
        // The hash before the removal reads the values.
        if (!(error instanceof CorruptionError)) throw error;
      }
      await backend.commit();
    }
  };
  const revisions = (): number[] => {
    const found: number[] = [];
    backend.scan("key", NONE, undefined, (keys, start) => found.push(mainOf(keys, start)) > 0);
    return found;
  };
  return { backend, store, write, corrupt, compact, revisions };
}

test.each([
  ["its header", LONG, 0],
  ["its middle", LONG, PAGE + 512],
  ["its last page", LONG, 2 * PAGE + 1536],
  ["its only page", SHORT, 512],
])(
  "a compaction removes a value that is corrupt in %s, and the row before it",
  async (_name, bytes, offset) => {
    const { backend, write, corrupt, compact, revisions } = await opened();
    write("kept", "2");
    write("a", "3");
    write("gone", "4");
    await compact();
    write("gone");
    write("kept", "6");
    write("a", "CORRUPT", bytes);
    write("later", "8");
    write("a", "9");
    write("later", "10");
    await corrupt("CORRUPT", offset);
    await compact(9);
    expect([revisions(), backend.finding]).toEqual([[6, 8, 9, 10], undefined]);
  },
);

test.each([0, PAGE + 512])(
  "two corrupt values of one key are removed (offset %i)",
  async (offset) => {
    const { backend, write, corrupt, compact, revisions } = await opened();
    for (const mark of ["oldest", "FIRST", "SECOND", "current"]) write("a", mark, LONG);
    for (const mark of ["FIRST", "SECOND"]) await corrupt(mark, offset);
    const { dataBytes } = backend;
    await compact();
    expect((dataBytes - backend.dataBytes) / LONG).toBeCloseTo(3, 1);
    expect([revisions(), backend.finding]).toEqual([[5], undefined]);
  },
);

test("a corrupt value that is current stays a finding until its key is written again", async () => {
  const { backend, store, write, corrupt, compact, revisions } = await opened();
  write("a", "old");
  write("a", "CORRUPT", SHORT);
  write("b", "other");
  await corrupt("CORRUPT", 512);
  await compact();
  expect(() => store.head(Buffer.from("a"))).toThrow(CorruptionError);
  expect(backend.finding?.isInValue).toBe(true);
  write("a", "new");
  await compact();
  expect([revisions(), backend.finding]).toEqual([[4, 5], undefined]);
});
