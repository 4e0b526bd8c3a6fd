// SPDX-License-Identifier: Apache-2.0

import { describe, expect, test } from "vitest";
import {
  DeleteRangeResponse,
  RangeResponse,
  StatusResponse,
  TxnResponse,
  WatchResponse,
} from "../../api/gen/etcdserverpb.ts";
import { Event, KeyValue } from "../../api/gen/mvccpb.ts";
import { siBytes } from "../../base/si-bytes.ts";
import { statusColumns } from "./columns.ts";
import { decodedPrinter } from "./decoded.ts";
import { jsonString } from "./json-text.ts";
import type { Print } from "./printable.ts";
import { createPrinter } from "./printer.ts";
import { type RangePart, rangeParts } from "./range-parts.ts";
import { drawTable } from "./table.ts";

test.each([
  [0, "0 B"],
  [9, "9 B"],
  [10, "10 B"],
  [999, "999 B"],
  [1000, "1.0 kB"],
  [9949, "9.9 kB"],
  [9950, "10 kB"],
  [20_480, "20 kB"],
  [21_500, "22 kB"],
  [24_576, "25 kB"],
  [999_999, "1000 kB"],
  [1_000_000, "1.0 MB"],
  [2_147_483_648, "2.1 GB"],
])("%d bytes are %s", (bytes, text) => {
  expect(siBytes(bytes)).toBe(text);
});

test("a store without a size has nothing unused", () => {
  const status = StatusResponse.create({ dbSize: 0, dbSizeInUse: 0 });
  const [row] = statusColumns([{ endpoint: "e", status }]).rows;
  expect(row?.[6]).toBe("0%");
});

test("a table has its titles centred, odd blank on the right, and cells on the right", () => {
  const table = drawTable({ titles: ["h", "long_title"], rows: [["wide cell", " x "]] });
  expect(table.split("\n")).toEqual([
    "┌───────────┬────────────┐",
    "│     H     │ LONG TITLE │",
    "├───────────┼────────────┤",
    "│ wide cell │          x │",
    "└───────────┴────────────┘",
    "",
  ]);
});

test("a table without rows is its head", () => {
  const table = drawTable({ titles: ["h"], rows: [] });
  expect(table.split("\n")).toEqual(["┌───┐", "│ H │", "└───┘", ""]);
});

test("JSON strings are escaped for HTML, and lone surrogates are replaced", () => {
  expect(jsonString('<a href="x">&\u2028\ud800')).toBe(
    '"\\u003ca href=\\"x\\"\\u003e\\u0026\\u2028\ufffd"',
  );
});

describe.each(["json", "fields"] as const)("%s longer than a string", (format) => {
  const kvs = ["a", "b", "c"].map((key) =>
    KeyValue.create({ key: Buffer.from(key), value: Buffer.from("ü") }),
  );
  const responseRange = RangeResponse.create({ kvs, count: 3 });
  const responseDeleteRange = DeleteRangeResponse.create({ deleted: 3, prevKvs: kvs });
  const responses = [{ responseRange }, { responseDeleteRange }, { responsePut: {} }];
  const response = TxnResponse.decode(TxnResponse.encode({ responses }));
  const watched = WatchResponse.create({ events: kvs.map((kv) => Event.create({ kv })) });

  test("is made in pieces, with the same bytes", async () => {
    const options = { hex: false, valueOnly: false };
    const whole = await createPrinter(format, options);
    const pieces = await createPrinter(format, { ...options, textCharsMax: 60 });
    const check = <T>(
      print: Print<T> | undefined,
      inPieces: Print<T> | undefined,
      answer: T,
    ): void => {
      const output = inPieces?.(answer);
      expect(output).toBeInstanceOf(Uint8Array);
      expect(String(output)).toBe(print?.(answer));
    };
    check(whole.del, pieces.del, responseDeleteRange);
    check(whole.txn, pieces.txn, response);
    check(whole.watch, pieces.watch, watched);
  });
});

test.each(["simple", "fields", "json", "protobuf", "yaml"] as const)(
  "the parts of a list give the same %s output as the whole, also decoded",
  async (format) => {
    const kvs = [..."abcde"].map((key) => ({
      key: Buffer.from(key),
      value: Buffer.from('{"a":1}'),
    }));
    const whole = RangeResponse.decode(
      RangeResponse.encode({ header: { revision: 7 }, kvs, more: true, count: 9 }),
    );
    const options = { hex: false, valueOnly: false };
    for (const { get } of [
      await createPrinter(format, options),
      await decodedPrinter(format, options),
    ]) {
      const bytes = (part: RangePart) => Buffer.from(get?.(part) ?? "");
      expect(Buffer.concat([...rangeParts(whole, 10)].map(bytes))).toEqual(bytes(whole));
    }
  },
);
