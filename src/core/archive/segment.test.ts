// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { InternalRaftRequest } from "../../api/gen/etcdserverpb.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { asApplied, decodeSegment, encodeSegment } from "./index.ts";

const entries = [1978, 1979].map((length, at) => {
  const request = { header: { ID: 1n }, authRoleAdd: { name: "r".repeat(length) } };
  return { type: 0, term: 1, index: at + 1, data: InternalRaftRequest.encode(request) } as const;
});
const marks = [
  { index: 1, revision: 1, unixMs: 9000, earliestMs: 0 },
  { index: 2, revision: 1, unixMs: 9001 },
];

test.each([
  [false, [true, true]],
  [true, [true, false]],
])(
  "a segment with rejectsLongNames %s keeps its late marks, and applies %j",
  (rejectsLongNames, applied) => {
    const bytes = encodeSegment(
      "name",
      { previous: 0, marks, entries, rejectsLongNames },
      createSha256,
    );
    const body = decodeSegment("name", bytes, createSha256);
    expect(body.marks).toEqual(marks);
    expect(body.entries.map((entry) => asApplied(entry, body).data.length > 0)).toEqual(applied);
  },
);
