// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { RandomRequests } from "../../test/interop/clients/random-requests.ts";
import { OtherEncodings } from "../../test/support/harness/other-encodings.ts";
import { SeededRandom } from "../../test/support/harness/seeded-random.ts";
import { WireError } from "../base/wire-reader.ts";
import { canonicalEncoding } from "./canonical-encoding.ts";
import { DeleteRangeRequest, TxnRequest } from "./gen/etcdserverpb.ts";

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

test("an empty range_end is dropped", () => {
  expect(hex(canonicalEncoding(DeleteRangeRequest, Buffer.from("0a01621200", "hex")))).toBe(
    "0a0162",
  );
});

// With a low chance, most messages have one deviation, which no other can hide.
test.each([1, 5, 30])(
  "Go's encoding is kept, and restored from deviations of %i percent",
  (percent) => {
    const random = new SeededRandom(percent);
    const [requests, encodings] = [
      new RandomRequests(random, 12),
      new OtherEncodings(random, percent),
    ];
    for (let count = 0; count < 3000; count++) {
      const { method, request } = random.chance(90)
        ? requests.next()
        : requests.rightsChange(["u"], ["r"]);
      const codec = method.request;
      const message = codec.encode(request);
      expect(canonicalEncoding(codec, message)).toBe(message);
      expect(hex(canonicalEncoding(codec, encodings.of(codec.typeName, message)))).toBe(
        hex(message),
      );
    }
  },
);

test.each(["12", "1205", "12041202", "120412020a05", "00", "0f"])("%s is invalid", (text) => {
  expect(() => canonicalEncoding(TxnRequest, Buffer.from(text, "hex"))).toThrow(WireError);
});
