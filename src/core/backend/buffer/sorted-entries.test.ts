// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { NumberList } from "./number-list.ts";
import { OperationLog } from "./operation-log.ts";
import { NONE } from "./overlay.ts";
import { SortedEntries } from "./sorted-entries.ts";

test.each([255, 256, 257, 512])("descending keys after %i ascending ones share blocks", (first) => {
  const log = new OperationLog();
  const operations = new NumberList(Float64Array);
  const entries = new SortedEntries(log, operations);
  const add = (key: string): void => {
    operations.push(log.appendDelete(0, Buffer.from(key)));
    entries.add(operations.length - 1);
  };
  for (let at = 0; at < first; at++) add(`a${1000 + at}`);
  for (let at = 0; at < 1000; at++) add(`b${9999 - at}`);
  expect(entries.blockCount).toBeLessThan(operations.length / 100);
});

test.each([0, 1, 256, 512, 600])(
  "a cursor over %i entries has exactly those of its range",
  (count) => {
    const log = new OperationLog();
    const operations = new NumberList(Float64Array);
    const entries = new SortedEntries(log, operations);
    const keyOf = (at: number) => Buffer.from(`${1000 + at}`);
    const all = Array.from({ length: count }, (_, at) => {
      operations.push(log.appendDelete(0, keyOf(at)));
      entries.add(at);
      return operations.get(at);
    });
    // Blocks have 256 entries.
    const bounds = [0, 1, 255, 256, 257, 511, 512, 513, 600];
    for (const from of bounds) {
      for (const to of [...bounds, undefined]) {
        const cursor = entries.cursor(keyOf(from), to === undefined ? to : keyOf(to));
        const found: number[] = [];
        for (; cursor.operation !== NONE; cursor.advance()) found.push(cursor.operation);
        expect(found).toEqual(all.slice(from, to));
      }
    }
  },
);
