// SPDX-License-Identifier: Apache-2.0

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  AlarmResponse,
  AuthenticateRequest,
  Compare_CompareTarget as CompareTarget,
  LeaseTimeToLiveResponse,
  RangeResponse,
  TxnRequest,
  WatchRequest,
} from "../../api/gen/etcdserverpb.ts";
import { encodeJson, parseInteger } from "./json-reader.ts";
import { JsonError, JsonScanner } from "./json-scanner.ts";
import { JsonWriter } from "./json-writer.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);

function toJson(typeName: string, message: Uint8Array): string {
  return new JsonWriter(typeName, message).next(Number.POSITIVE_INFINITY);
}

/** The text in pieces of any size, each parsed separately. */
function endOf(text: string, cuts: readonly number[] = []): number {
  const scanner = new JsonScanner();
  const whole = Buffer.from(text);
  let from = 0;
  for (const cut of [...cuts.filter((at) => at < whole.length), whole.length]) {
    const end = scanner.scan(whole.subarray(from, cut), 0);
    if (end >= 0) return from + end;
    from = cut;
  }
  return scanner.endsHere ? whole.length : -1;
}

describe("from the wire to JSON", () => {
  test("fields have their own names, numbers of 64 bits are text, and zero is left out", () => {
    const header = { clusterId: 2n ** 64n - 1n, memberId: 0n, revision: 7, raftTerm: 0 };
    const kvs = [
      { key: bytes("a"), value: bytes("\0ÿ"), lease: -1n },
      { key: bytes(""), version: 2 },
    ];
    const message = RangeResponse.encode({ header, kvs, count: 2 });
    expect(JSON.parse(toJson(RangeResponse.typeName, message))).toEqual({
      header: { cluster_id: "18446744073709551615", revision: "7" },
      kvs: [
        { key: "YQ==", value: Buffer.from("\0ÿ").toString("base64"), lease: "-1" },
        { version: "2" },
      ],
      count: "2",
    });
  });

  test("enums have names, unless they are new, and lists of text are lists", () => {
    const alarms = [{ memberID: 1n, alarm: 1 }, { alarm: 9 }];
    expect(toJson(AlarmResponse.typeName, AlarmResponse.encode({ alarms }))).toBe(
      '{"alarms":[{"memberID":"1","alarm":"NOSPACE"},{"alarm":9}]}',
    );
    const keys = [bytes("a"), bytes("")];
    expect(
      toJson(LeaseTimeToLiveResponse.typeName, LeaseTimeToLiveResponse.encode({ ID: 1n, keys })),
    ).toBe('{"ID":"1","keys":["YQ==",""]}');
  });

  test("a long message comes in pieces that are the same text", () => {
    const kvs = Array.from({ length: 300 }, (_, version) => ({ key: bytes("k"), version }));
    const message = RangeResponse.encode({ kvs, more: true });
    const writer = new JsonWriter(RangeResponse.typeName, message);
    const pieces: string[] = [];
    for (let piece = writer.next(100); piece !== ""; piece = writer.next(100)) pieces.push(piece);
    expect(pieces.length).toBeGreaterThan(50);
    expect(pieces.join("")).toBe(toJson(RangeResponse.typeName, message));
  });
});

describe("from JSON to the wire", () => {
  test("what was written is read again", async () => {
    const binary = fc.uint8Array({ maxLength: 8 });
    const put = fc.record({
      key: binary,
      value: binary,
      lease: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
    });
    const compare = fc.record({
      key: binary,
      value: binary,
      target: fc.constant(CompareTarget.VALUE),
    });
    const txn = fc.record({
      compare: fc.array(compare, { maxLength: 3 }),
      success: fc.array(fc.record({ requestPut: put }), { maxLength: 3 }),
    });
    await fc.assert(
      fc.property(txn, fc.boolean(), (request, isIndented) => {
        const message = TxnRequest.encode(request);
        const json = toJson(TxnRequest.typeName, message);
        const text = isIndented ? JSON.stringify(JSON.parse(json), undefined, 2) : json;
        const read = encodeJson(TxnRequest.typeName, Buffer.from(text));
        expect(TxnRequest.decode(read)).toEqual(TxnRequest.decode(message));
      }),
    );
  });

  test("both names of a field are good, and unknown ones are skipped, however they are nested", () => {
    const text = '{"x":[{"create_request":1},"}"],"createRequest":{"filters":["NODELETE",0]}}';
    const { createRequest } = WatchRequest.decode(
      encodeJson(WatchRequest.typeName, Buffer.from(text)),
    );
    expect(createRequest?.filters).toEqual([1, 0]);
  });

  test("a string is the same whatever its length, its position and its last character", () => {
    for (const last of ["", "é", '"', "\\"]) {
      for (let length = 0; length < 60; length++) {
        const request = { name: "n".repeat(length) + last, password: `p${length}` };
        const text = JSON.stringify({ x: "x".repeat(980), ...request });
        const read = encodeJson(AuthenticateRequest.typeName, Buffer.from(text));
        expect(AuthenticateRequest.decode(read)).toEqual(request);
      }
    }
  });

  test("a transaction within 2,000 others is refused, not tried", () => {
    const open = '{"success":[{"request_txn":'.repeat(2000);
    const text = `${open}{}${"}]}".repeat(2000)}`;
    expect(() => encodeJson(TxnRequest.typeName, Buffer.from(text))).toThrow(JsonError);
  });

  test.each([
    ["9223372036854775807", 2n ** 63n - 1n],
    ["9223372036854775808", undefined],
    ["-9223372036854775808", -(2n ** 63n)],
    ["1.50e1", 15n],
    ["1.5", undefined],
    ["0e999999999999", 0n],
    ["1e999999999999", undefined],
    [`${"0".repeat(5)}1`, undefined],
    [`1${"0".repeat(100_000)}1`, undefined],
  ])("the number %s", (text, value) => {
    expect(parseInteger(text, "int64")).toBe(value);
  });

  test("a number of ten digits is checked against the range of its kind", () => {
    const values = ["2147483647", "2147483648"].map((text) => parseInteger(text, "int32"));
    expect(values).toEqual([2n ** 31n - 1n, undefined]);
  });
});

describe("the end of a value", () => {
  test("is found whatever the pieces are", async () => {
    await fc.assert(
      fc.property(fc.json(), fc.array(fc.nat(60)), fc.boolean(), (text, cuts, isFollowed) => {
        const sorted = [...new Set(cuts)].sort((a, b) => a - b);
        const sent = isFollowed ? `${text} {}` : text;
        expect(endOf(sent, sorted)).toBe(Buffer.byteLength(text));
      }),
    );
  });

  test("does not come when the text breaks off", () => {
    for (const text of ['{"a":"b', "[1", "-", '"\\', "1e", "tru"]) expect(endOf(text)).toBe(-1);
  });

  test("is found in JSON, and in nothing else", async () => {
    const character = fc.constantFrom(...'{}[]:,"\\ue19-.+ tnu\n');
    const parses = (text: string): boolean => {
      try {
        JSON.parse(text);
        return true;
      } catch {
        return false;
      }
    };
    const found = (text: string): number => {
      try {
        return endOf(text);
      } catch (error) {
        expect(error).toBeInstanceOf(JsonError);
        return -1;
      }
    };
    await fc.assert(
      fc.property(fc.array(character, { maxLength: 12 }), (characters) => {
        const text = characters.join("");
        const end = found(text);
        if (end < 0) expect(parses(text)).toBe(false);
        else expect(parses(text.slice(0, end))).toBe(true);
      }),
      { numRuns: 3000 },
    );
  });
});
