// SPDX-License-Identifier: Apache-2.0

import { expect, test, vi } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { RangeRequest, RangeRequest_SortOrder as SortOrder } from "../../api/gen/etcdserverpb.ts";
import { openLmdbBackend } from "../backend/index.ts";
import { MvccStore, type WriteTxn } from "../mvcc/index.ts";
import { executeRange } from "./range.ts";
import type { ErrorResult, RangeResult } from "./result.ts";
import { SlicedRange } from "./sliced-range.ts";

const KEYS = 3000;
const keyAt = (at: number): Uint8Array => Buffer.from(`k/${String(at).padStart(4, "0")}`);

const shown = (result: RangeResult | ErrorResult) =>
  result.kind === "error" ? result : { ...result, kvs: result.kvs.map(({ bytes }) => [...bytes]) };

test("a descending list with a limit reads the end of its range, whatever is uncommitted", async () => {
  const backend = await openLmdbBackend(tempDir());
  const store = new MvccStore(backend);
  const write = (change: (txn: WriteTxn) => unknown): void => {
    const txn = store.write();
    change(txn);
    txn.end();
  };
  const reader = vi.spyOn(store, "reader");
  /** Compares with reading everything; returns the keys from which it has read. */
  const starts = (rangeEnd: Uint8Array, limit: number): string[] => {
    const sortOrder = SortOrder.DESCEND;
    const request = RangeRequest.create({ key: keyAt(100), rangeEnd, limit, sortOrder });
    reader.mockClear();
    const range = new SlicedRange(store, request);
    while (range.result === undefined) range.step(100);
    expect(shown(range.result)).toEqual(shown(executeRange(store, request)));
    return reader.mock.calls.map(([key]) => Buffer.from(key).toString());
  };
  write((txn) => Array.from({ length: KEYS }, (_, at) => txn.put(keyAt(at), keyAt(at), 0n)));
  expect(starts(keyAt(2000), 1)).toEqual(["k/0100"]);
  backend.wantIndex();
  await backend.commit();
  expect(starts(keyAt(2000), 1)).toEqual(["k/1966"]);
  expect(starts(Uint8Array.of(0), 5)).toEqual(["k/2962"]);
  expect(starts(Buffer.alloc(3000, "z"), 5)).toEqual(["k/2962"]);
  expect(starts(keyAt(110), 20)).toEqual(["k/0100"]);
  write((txn) => txn.put(Buffer.from("k/1999x"), keyAt(0), 0n));
  expect(starts(keyAt(2000), 2)).toEqual(["k/1965"]);
  write((txn) => txn.deleteRange(keyAt(1900), keyAt(1999)));
  expect(starts(keyAt(2000), 2)).toEqual(["k/1965"]);
  expect(starts(keyAt(2000), 3)).toEqual(["k/1964", "k/0100"]);
  await backend.close();
});

test("bounds that are longer than any key of LMDB are counted", async () => {
  const backend = await openLmdbBackend(tempDir());
  const store = new MvccStore(backend);
  const txn = store.write();
  for (const key of ["a", "b", "c"]) txn.put(Buffer.from(key), Buffer.of(), 0n);
  txn.end();
  const counts = ["0z", "0b", "az", "ab", "ba"].map((bounds) => {
    const [key, rangeEnd] = [...bounds].map((letter) => Buffer.alloc(5000, letter)) as [
      Buffer,
      Buffer,
    ];
    const range = new SlicedRange(store, RangeRequest.create({ key, rangeEnd, countOnly: true }));
    while (range.result === undefined) range.step(100);
    return range.result.kind === "range" && range.result.count;
  });
  expect(counts).toEqual([3, 2, 2, 1, 0]);
  await backend.close();
});
