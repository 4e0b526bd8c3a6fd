// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { TxnRequest } from "../../api/gen/etcdserverpb.ts";
import { Event } from "../../api/gen/mvccpb.ts";
import { hasAuthentication, RECORDED_TERM_MIN, revisionRequest, termAfter } from "./index.ts";

const put = (key: string, version: number): Event =>
  Event.decode(Event.encode({ kv: { key, value: "v", version } }));
const del = (key: string): Event => Event.decode(Event.encode({ type: 1, kv: { key } }));

test("a revision compares the previous version of each key whose first change is a put", () => {
  const { message } = revisionRequest([put("a", 3), del("b"), put("b", 1), put("c", 1)]);
  const { compare, success } = TxnRequest.decode(message);
  const compared = compare.map(({ key, version }) => [Buffer.from(key).toString(), version]);
  expect(compared).toEqual([
    ["a", 2],
    ["c", 0],
  ]);
  expect(success.map(({ requestPut }) => requestPut !== undefined)).toEqual([
    true,
    false,
    true,
    true,
  ]);
});

test.each([
  { what: "nothing is known", from: 7, isEnabled: undefined, revision: undefined, to: 7 },
  { what: "nothing has changed", from: 7, isEnabled: true, revision: 3, to: 7 },
  { what: "a member lags", from: 7, isEnabled: true, revision: 1, to: 7 },
  { what: "a user is added", from: 6, isEnabled: false, revision: 4, to: 8 },
  { what: "authentication is enabled", from: 6, isEnabled: true, revision: 3, to: 7 },
  {
    what: "it is disabled, without metrics",
    from: 7,
    isEnabled: false,
    revision: undefined,
    to: 8,
  },
  { what: "it is disabled", from: 7, isEnabled: false, revision: 4, to: 8 },
])("the term when $what", ({ from, to, ...state }) => {
  const term = termAfter(RECORDED_TERM_MIN + from, state);
  expect(term).toBe(RECORDED_TERM_MIN + to);
  expect(hasAuthentication(term)).toBe(state.isEnabled ?? true);
});
