// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { closeSync, openSync, readFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { SeededRandom } from "../../../../test/support/harness/seeded-random.ts";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { type CountedPiece, KEY_BYTES_MAX } from "../backend.ts";
import type { BaseView } from "../base-store.ts";
import { OperationLog } from "../buffer/operation-log.ts";
import { CorruptionError } from "../corruption.ts";
import { READ_SLICE_MS } from "../limits.ts";
import { LmdbEnvironment } from "../lmdb/environment.ts";
import { SliceTimer } from "../slice-timer.ts";
import { TABLE_NUMBERS } from "../tables.ts";
import {
  DATA_FILE,
  LMDB_HEADER_BYTES,
  NODE_HEADER_BYTES,
  PAGE_BYTES,
  PAGE_KIND,
  PAGE_LOWER,
} from "./format.ts";

const TABLE = TABLE_NUMBERS.auth;
const START = new Uint8Array(0);
const bytesOf = (text: string): Buffer => Buffer.from(text, "latin1");
const textOf = (bytes: Uint8Array | undefined): string | undefined =>
  bytes && Buffer.from(bytes).toString("latin1");

function opened(directory = tempDir()): LmdbEnvironment {
  const environment = new LmdbEnvironment(directory);
  onTestFinished(() => environment.close());
  return environment;
}

/** Commits puts, and deletes for undefined values. */
function write(to: LmdbEnvironment, rows: Iterable<readonly [string, string | undefined]>): void {
  const log = new OperationLog();
  for (const [key, value] of rows) {
    if (value === undefined) {
      log.appendDelete(TABLE, bytesOf(key));
      continue;
    }
    const operation = log.beginPut(TABLE, bytesOf(key), value.length);
    log.buffer(operation).set(bytesOf(value), log.valueStart(operation));
    log.finishPut(log.valueStart(operation) + value.length);
  }
  to.write(log.chunks());
  to.refresh();
}

function rowsOf(view: Pick<BaseView, "scan">, from: Uint8Array = START, to?: Uint8Array): string[] {
  const rows: string[] = [];
  view.scan(TABLE, from, to, (keys, keyStart, keyEnd, values, start, end) => {
    rows.push(`${textOf(keys.subarray(keyStart, keyEnd))}=${textOf(values.subarray(start, end))}`);
    return true;
  });
  return rows;
}

/** As in a store of an earlier release, where only the structure shows corruption. */
function forgetChecksums(environment: LmdbEnvironment): void {
  environment.checksums.isComplete = false;
  for (let page = 0; page < environment.hold().meta.pages; page++)
    environment.checksums.set(page, 0);
}

const numbered = (count: number, value: string) =>
  Array.from({ length: count }, (_, at) => [`key ${1000 + at}`, value] as const);

test.each([8, KEY_BYTES_MAX])(
  "ranges agree with a sorted list (keys of %i bytes)",
  async (keyBytes) => {
    const random = new SeededRandom(keyBytes);
    const environment = opened();
    const model = new Map<string, string>();
    const keyOf = (number: number): string =>
      String(number).padEnd(number % 3 === 0 ? keyBytes : 1, number % 2 === 0 ? "\0" : "\xff");
    for (let commit = 0; commit < 6; commit++) {
      const rows = Array.from({ length: 300 }, () => {
        const size = random.intBelow(random.chance(3) ? 40_000 : 200);
        const value = random.chance(25) ? undefined : String(commit).repeat(size);
        return [keyOf(random.intBelow(1000)), value] as const;
      });
      write(environment, rows);
      for (const [key, value] of rows)
        value === undefined ? model.delete(key) : model.set(key, value);
    }
    const sorted = [...model.keys()].sort();
    const bound = fc.oneof(fc.nat(1100).map(keyOf), fc.constantFrom("", "5".repeat(3000)));
    const limits = fc.oneof(fc.nat(3), fc.nat(700));
    await fc.assert(
      fc.property(bound, fc.option(bound, { nil: undefined }), limits, (low, high, limit) => {
        const keys = sorted.filter((key) => key >= low && (high === undefined || key < high));
        const range = { from: bytesOf(low), to: high === undefined ? undefined : bytesOf(high) };
        const rows = keys.map((key) => `${key}=${model.get(key)}`);
        expect(rowsOf(environment.hold(), range.from, range.to).join() === rows.join()).toBe(true);
        expect(textOf(environment.hold().get(TABLE, range.from))).toBe(model.get(low));
        for (const isBackwards of [false, true]) {
          const { count, next } = environment.hold().count(TABLE, { ...range, isBackwards }, limit);
          expect(count).toBe(Math.min(limit, keys.length));
          expect(textOf(next)).toBe((isBackwards ? keys.toReversed() : keys)[limit]);
        }
      }),
    );
  },
);

test("a visitor may scan and look up while its own scan continues", () => {
  const environment = opened();
  write(environment, numbered(400, "v".repeat(100)));
  const seen: number[] = [];
  environment.hold().scan(TABLE, START, undefined, (keys, start, end) => {
    const key = keys.slice(start, end);
    expect(environment.hold().get(TABLE, key)).toHaveLength(100);
    seen.push(rowsOf(environment.hold(), START, key).length);
    return true;
  });
  expect(seen).toEqual(Array.from({ length: 400 }, (_, at) => at));
});

test("a pinned state stays readable while commits reuse free pages", () => {
  const environment = opened();
  write(environment, numbered(500, "first".repeat(40)));
  const before = rowsOf(environment.hold());
  const view = environment.pin();
  for (let commit = 0; commit < 10; commit++) write(environment, numbered(500, `${commit}`));
  expect(rowsOf(view)).toEqual(before);
  view.close();
  expect(rowsOf(environment.hold())).toEqual(numbered(500, "9").map((row) => row.join("=")));
});

test.each([
  ["number", 0, "has the wrong page number"],
  ["kind", PAGE_KIND, "is not a tree page"],
  ["count of nodes", PAGE_LOWER, "has invalid free space"],
  ["position of a node", LMDB_HEADER_BYTES, "node 0 extends beyond the page"],
])("a leaf with a wrong %s is an error, not a wrong result", (_name, offset, problem) => {
  const directory = tempDir();
  const environment = opened(directory);
  write(environment, numbered(200, "v".repeat(100)));
  forgetChecksums(environment);
  const file = join(directory, DATA_FILE);
  const page = Math.floor(readFileSync(file).indexOf("key 1100v") / PAGE_BYTES);
  const descriptor = openSync(file, "r+");
  writeSync(descriptor, Buffer.of(0xfe, 0xfe), 0, 2, page * PAGE_BYTES + offset);
  closeSync(descriptor);
  expect(() => rowsOf(environment.hold())).toThrow(CorruptionError);
  expect(() => rowsOf(environment.hold())).toThrow(`page ${page}: ${problem}`);
});

test("any flipped bit in the structure of a page is an error, or leaves the number of rows unchanged", () => {
  const directory = tempDir();
  const environment = opened(directory);
  write(environment, [...numbered(100, "v".repeat(100)), ["key 1050 large", "w".repeat(9000)]]);
  forgetChecksums(environment);
  const file = join(directory, DATA_FILE);
  const bytes = readFileSync(file);
  const node = bytes.indexOf("key 1050 large") - NODE_HEADER_BYTES;
  const pageOf = (offset: number): number => offset - (offset % PAGE_BYTES);
  const starts = [pageOf(node), node, node + 22, pageOf(bytes.indexOf("w".repeat(100)))];
  const descriptor = openSync(file, "r+");
  onTestFinished(() => closeSync(descriptor));
  let errors = 0;
  for (const offset of starts.flatMap((start) =>
    Array.from({ length: 32 }, (_, at) => start + at),
  )) {
    for (let bit = 0; bit < 8; bit++) {
      writeSync(descriptor, Buffer.of(bytes.readUInt8(offset) ^ (1 << bit)), 0, 1, offset);
      try {
        expect(rowsOf(environment.hold())).toHaveLength(101);
      } catch (error) {
        if (!(error instanceof CorruptionError)) throw error;
        errors++;
      }
    }
    writeSync(descriptor, bytes, offset, 1, offset);
  }
  expect(errors).toBeGreaterThan(400);
});

test("a count ends at a leaf when its time is over, and can be continued", () => {
  const environment = opened();
  write(environment, numbered(1000, "v".repeat(100)));
  let nowMs = 0;
  const timer = new SliceTimer({ monotonicMs: () => (nowMs += READ_SLICE_MS) });
  const counts: number[] = [];
  for (let from: Uint8Array | undefined = START; from !== undefined;) {
    timer.start();
    const piece: CountedPiece = environment
      .hold()
      .count(TABLE, { from, to: undefined }, 10_000, timer);
    counts.push(piece.count);
    from = piece.next;
  }
  expect(Math.max(...counts)).toBeLessThan(120);
  expect(counts.reduce((sum, count) => sum + count)).toBe(1000);
});

test("a closed store can be closed again, and is not read", async () => {
  const environment = opened();
  environment.hold().get(TABLE, bytesOf("key"));
  await environment.close();
  await environment.close();
  expect(() => rowsOf(environment.hold())).toThrow("a closed store is not read");
});
