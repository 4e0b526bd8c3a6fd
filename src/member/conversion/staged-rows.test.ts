// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { isThorough } from "../../../test/support/harness/thorough.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { HEADER_BYTES } from "./run-records.ts";
import { StagedRows } from "./staged-rows.ts";

const SEGMENT_BYTES = 1 << 14;

function staged(): StagedRows {
  const file = new NodeDisk().open(join(tempDir(), "scratch"), "create");
  onTestFinished(() => file.close());
  return new StagedRows(file, SEGMENT_BYTES);
}

function put(rows: StagedRows, table: number, key: string, value: string): void {
  const bytes = Buffer.from(value);
  const at = rows.begin(table, Buffer.from(key), bytes.length);
  rows.buffer.set(bytes, at);
  rows.end(at + bytes.length);
}

function drained(rows: StagedRows): [string, string][] {
  const found: [string, string][] = [];
  for (const { records, bytes, table } of rows.drain()) {
    for (let at = 0; at < bytes; at = records.end(at)) {
      const name = Buffer.from(records.bytes).subarray(at + HEADER_BYTES, records.keyEnd(at));
      const value = Buffer.from(records.bytes).subarray(records.keyEnd(at), records.valueEnd(at));
      expect(name[0]).toBe(table);
      found.push([`${name[0]}${name.subarray(1)}`, value.toString()]);
    }
  }
  return found;
}

test("rows staged and sorted are read by key on the way and come out in order, as of a map", () => {
  for (let seed = 0; seed < (isThorough ? 20 : 5); seed++) {
    const random = new SeededRandom(seed);
    const rows = staged();
    const twin = new Map<string, string>();
    for (let step = 0; step < 3000; step++) {
      const table = random.intBelow(2);
      const depth = "long/prefix/".repeat(random.intBelow(3));
      const key = `${depth}${random.intBelow(400)}`;
      const name = `${table}${key}`;
      if (random.chance(20)) {
        rows.delete(table, Buffer.from(key));
        twin.delete(name);
      } else if (random.chance(30)) {
        const found = rows.get(table, Buffer.from(key));
        const text = found === undefined ? undefined : Buffer.from(found).toString();
        expect(text, `seed ${seed}`).toBe(twin.get(name));
      } else {
        const value = `${step}${"v".repeat(random.intBelow(random.chance(3) ? 6000 : 60))}`;
        put(rows, table, key, value);
        twin.set(name, value);
      }
    }
    const expected = [...twin].sort(([a], [b]) => (a < b ? -1 : 1));
    expect(drained(rows), `seed ${seed}`).toEqual(expected);
  }
});

test("sorted runs come out in order though keys begin alike in each run and not in all", () => {
  const rows = staged();
  const prefixes = ["b/of/a/run", "b/of/another", "a", "b/of/a/row"];
  const keys = prefixes.flatMap((prefix) =>
    Array.from({ length: 400 }, (__, at) => `${prefix}/${(at * 7) % 400}`),
  );
  for (const key of keys) put(rows, 1, key, "v".repeat(60));
  expect(drained(rows).map(([name]) => name.slice(1))).toEqual(keys.toSorted());
});

test("nothing at all is staged and sorted", () => {
  expect(drained(staged())).toEqual([]);
});
