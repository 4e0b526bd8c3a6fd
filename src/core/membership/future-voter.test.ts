// SPDX-License-Identifier: Apache-2.0

import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { type FutureVoterView, futureVoterId, isDueForPromotion, isFutureVoter } from "./index.ts";

const sha1 = (bytes: Uint8Array): Uint8Array => createHash("sha1").update(bytes).digest();
const SECOND = 1_800_000_000;

test("an ID tells a future voter from other learners", () => {
  const id = futureVoterId(["http://a:2380"], SECOND, sha1);
  expect(id.toString(16)).toMatch(/^accede[0-9a-f]{10}$/);
  expect(isFutureVoter({ id, isLearner: true })).toBe(true);
  expect(isFutureVoter({ id, isLearner: false })).toBe(false);
  expect(isFutureVoter({ id: 0x8e9e05c52164694dn, isLearner: true })).toBe(false);
});

test("the same URLs get another ID a second later, and others in the same second", () => {
  const ids = [
    futureVoterId(["http://a:2380"], SECOND, sha1),
    futureVoterId(["http://a:2380"], SECOND + 1, sha1),
    futureVoterId(["http://b:2380"], SECOND, sha1),
  ];
  expect(new Set(ids).size).toBe(3);
});

const here = { isReached: true, log: undefined };
const follows = { match: 100, last: 100 };

test.each<[string, string[], FutureVoterView, boolean]>([
  ["is down", ["u"], { isReached: false, log: follows }, false],
  ["has not published itself", [], { ...here, log: follows }, false],
  ["lags", ["u"], { ...here, log: { match: 89, last: 100 } }, false],
  ["lags on a long log", ["u"], { ...here, log: { match: 95_000, last: 100_000 } }, false],
  ["has caught up", ["u"], { ...here, log: { match: 99_500, last: 100_000 } }, true],
  ["follows another member", ["u"], here, true],
])("a future voter that %s", (_, clientUrls, view, isDue) => {
  expect(isDueForPromotion({ clientUrls }, view)).toBe(isDue);
});
