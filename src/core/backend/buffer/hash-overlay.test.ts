// SPDX-License-Identifier: Apache-2.0

import { expect, test, vi } from "vitest";
import { binaryString } from "../../../base/binary-string.ts";
import { TABLE_NUMBERS, type Table } from "../tables.ts";
import { Generation } from "./generation.ts";
import { HashOverlay, keyHash } from "./hash-overlay.ts";
import { BELOW_ABSENT, OperationLog } from "./operation-log.ts";
import { NONE } from "./overlay.ts";

const KEYS = 5000;
const keyAt = (at: number): Uint8Array => Buffer.from(`key${(at * 7919) % KEYS}`);
const START = new Uint8Array(0);

/** The result of a scan, in order. */
function shown(overlay: Pick<HashOverlay, "cursors">, log: OperationLog): string[] {
  const keys: string[] = [];
  for (const cursor of overlay.cursors(START)) {
    for (; cursor.operation !== NONE; cursor.advance()) {
      const at = cursor.operation;
      keys.push(binaryString(log.buffer(at), log.keyStart(at), log.valueStart(at)));
    }
  }
  return keys;
}

test("keys are put into order a few at a time, and a scan finds what is left", () => {
  const log = new OperationLog();
  const overlay = new HashOverlay(log);
  for (let at = 0; at < 100; at++) {
    const operation = log.beginPut(0, keyAt(at), 0);
    log.finishPut(log.valueStart(operation));
    overlay.add(operation, BELOW_ABSENT);
  }
  expect(overlay.orderSome(0)).toBe(100);
  expect(overlay.orderSome(30)).toBe(70);
  expect(overlay.orderSome(30)).toBe(40);
  const keys = shown(overlay, log);
  expect(keys).toEqual(keys.toSorted());
  expect(keys).toHaveLength(100);
  expect(overlay.orderSome(30)).toBe(0);
});

test("a count of keys that are in order sorts nothing, so it can be prepared in slices", () => {
  const log = new OperationLog();
  const overlay = new HashOverlay(log);
  for (let at = 0; at < KEYS; at++) {
    const operation = log.beginPut(0, keyAt(at), 0);
    log.finishPut(log.valueStart(operation));
    overlay.add(operation, BELOW_ABSENT);
  }
  while (overlay.orderSome(1000) > 0);
  const keyReads = vi.spyOn(log, "keyStart");
  expect(overlay.countChange(Buffer.from("key1"), Buffer.from("key2"))).toBe(1111);
  expect(keyReads.mock.calls.length).toBeLessThan(50);
});

test("ascending runs between scattered keys are sorted across blocks, with scans in between", () => {
  const log = new OperationLog();
  const overlay = new HashOverlay(log);
  const added = new Set<string>();
  const add = (key: string): void => {
    added.add(key);
    overlay.add(log.appendDelete(0, Buffer.from(key)), BELOW_ABSENT);
  };
  for (let round = 0; round < 6; round++) {
    for (let at = 0; at < 400; at++) add(`${((round * 400 + at) * 7919) % KEYS}`);
    for (let at = 1000; at < 1600; at++) add(`${(round * 7) % 10}/${at}`);
    expect(shown(overlay, log)).toEqual([...added].sort());
  }
  for (const key of [...added].sort().filter((_, at) => at % 37 === 0)) {
    expect(overlay.cursors(Buffer.from(key))[0]?.operation).toBe(overlay.find(Buffer.from(key)));
  }
});

test("every key is found while the table grows", () => {
  const log = new OperationLog();
  const overlay = new HashOverlay(log);
  const operations: number[] = [];
  for (let at = 0; at < 300; at++) {
    operations.push(log.appendDelete(0, keyAt(at)));
    overlay.add(operations[at] as number, BELOW_ABSENT);
    expect(operations.every((each, key) => overlay.find(keyAt(key)) === each)).toBe(true);
  }
});

/** How many of these new keys of a table a scan would have to sort. */
function leftToScan(table: Table): number {
  const generation = new Generation();
  const number = TABLE_NUMBERS[table];
  for (let at = 0; at < KEYS; at++) {
    const operation = generation.log.beginPut(number, keyAt(at), 0);
    generation.log.finishPut(generation.log.valueStart(operation));
    generation.add(number, operation, BELOW_ABSENT);
  }
  return generation.overlay(number)?.orderSome(0) ?? 0;
}

test("only writes to what is scanned within one request pay for order beyond a limit", () => {
  expect(leftToScan("head")).toBe(KEYS);
  expect(leftToScan("leaseKeys")).toBe(2048);
});

test("keys that differ only in the middle have different hashes", () => {
  const [prefix, suffix] = ["/tenants/".repeat(10), "/settings".repeat(10)];
  const keys = Array.from({ length: 1000 }, (_, at) =>
    Buffer.from(`${prefix}${1000 + at}${suffix}`),
  );
  expect(new Set(keys.map((key) => keyHash(key, 0, key.length))).size).toBe(keys.length);
});
