// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { RequestOp } from "../../api/gen/etcdserverpb.ts";
import type { Init } from "../../api/message-codec.ts";
import { excessOf, mayBeDeletion } from "./admission.ts";
import { PatternSet } from "./pattern-set.ts";
import { PREFIXES_MAX, PrefixUsage } from "./prefix-usage.ts";
import type { QuotaRules } from "./rules.ts";

const bytes = (text: string): Buffer => Buffer.from(text, "latin1");
const RULES: QuotaRules = {
  reserve: { share: 0.1 },
  prefixes: [
    { text: "free", pattern: "/t/free/", limit: undefined },
    { text: "each", pattern: "/t/*/", limit: { share: 0.01 } },
  ],
  exempt: ["/t/leases/", "compact"],
  isEnforced: true,
};
const DELETION = '{"metadata":{"deletionTimestamp":"2026"}}';

const put = (key: string, value: string | number = 1, ignoreValue = false) => ({
  requestPut: {
    key: bytes(key),
    value: typeof value === "string" ? bytes(value) : new Uint8Array(value),
    ignoreValue,
  },
});

/** The quota is 100,000 bytes, so each tenant has 1,000. Keys that end in `old` exist. */
function decide(operation: Init<RequestOp>, tenantBytes: number | undefined, usedBytes = 0) {
  const usage = new PrefixUsage(RULES);
  for (const name of ["a", "free", "leases"]) usage.add(bytes(`/t/${name}/k`), tenantBytes || 1);
  const excess = excessOf([RequestOp.decode(RequestOp.encode(operation))], {
    rules: RULES,
    space: { usedBytes, limitBytes: 100_000 },
    usage: tenantBytes === undefined ? undefined : usage,
    valueBytes: (key) => (Buffer.from(key).toString().endsWith("old") ? 600 : undefined),
  });
  return excess?.kind === "prefix" ? excess.quota.name : (excess?.kind ?? "admitted");
}

test.each([
  ["/t/*/", "/t/a/b/c", 5],
  ["/t/*/", "/t/a", -1],
  ["/t/", "/t/a/b", 3],
  ["/r/*.*/*/", "/r/x.y.io/things/ns/a", 17],
  ["/r/*.*/*/", "/r/pods/a.b/c/", -1],
  ["/r/*-a/", "/r/b-a-a/k", 9],
])("the pattern %s matches %s up to %i", (pattern, key, length) => {
  expect(new PatternSet([pattern]).match(bytes(key))?.length ?? -1).toBe(length);
});

test("a set of patterns finds the same as trying each in turn", () => {
  const words = (letters: string, length: number): string[] =>
    length === 0
      ? [""]
      : words(letters, length - 1).flatMap((word) => [...letters].map((last) => word + last));
  const all = [...words("a*/", 3).map((word) => `${word}/`), "ab", "b"];
  for (const first of all.keys()) {
    const patterns = all
      .slice(first)
      .concat(all.slice(0, first))
      .filter((_, at) => at % 3 === 0);
    const expressions = patterns.map((each) => new RegExp(`^${each.replaceAll("*", "[^/]*")}`));
    const set = new PatternSet(patterns);
    const keys = words("ab/", 5);
    const expected = keys.map((key) => {
      const index = expressions.findIndex((each) => each.test(key));
      return index < 0 ? undefined : { index, length: expressions[index]?.exec(key)?.[0].length };
    });
    expect(keys.map((key) => set.match(bytes(key)))).toEqual(expected);
  }
});

const txn = (success: Init<RequestOp>[], failure: Init<RequestOp>[] = []) => ({
  requestTxn: { success, failure },
});

test.each([
  ["a put that fits", put("/t/a/k", 461), 500, "admitted"],
  ["a put that does not", put("/t/a/k", 462), 500, "/t/a/"],
  ["another tenant", put("/t/b/k", 900), 5000, "admitted"],
  ["a rule without a limit", put("/t/free/k"), 5000, "admitted"],
  ["an exempt prefix", put("/t/leases/k"), 5000, "admitted"],
  ["unknown usage", put("/t/a/k", 5000), undefined, "admitted"],
  ["a delete", txn([{ requestDeleteRange: { key: bytes("/t/a/k") } }]), 5000, "admitted"],
  ["ignore_value", put("/t/a/old", 0, true), 500, "/t/a/"],
  ["nested puts together", txn([put("/t/a/1", 300), txn([], [put("/t/a/2", 300)])]), 500, "/t/a/"],
  [
    "a put after the larger branch",
    txn([txn([], [put("/t/a/1", 300)]), put("/t/a/2", 300)]),
    500,
    "/t/a/",
  ],
  ["two branches", txn([put("/t/a/1", 300)], [put("/t/a/2", 300)]), 500, "admitted"],
  ["a deletion", put("/t/a/old", DELETION), 1000, "admitted"],
  ["a deletion beyond the margin", put("/t/a/old", DELETION), 1050, "/t/a/"],
  ["a create that imitates a deletion", put("/t/a/new", DELETION), 1000, "/t/a/"],
  ["another update", put("/t/a/old", "{}"), 1000, "/t/a/"],
])("prefix quotas: %s", (_, operation, tenantBytes, expected) => {
  expect(decide(operation, tenantBytes)).toBe(expected);
});

test.each([
  [put("k", 66), 89_900, "admitted"],
  [put("k", 67), 89_900, "reserve"],
  [put("compact_rev_key"), 99_900, "admitted"],
  [txn([put("compact_rev_key"), put("k")]), 95_000, "reserve"],
  [txn([txn([], [put("k", 600)]), put("k", 600)]), 89_000, "reserve"],
  [txn([put("k", 600)], [put("k", 600)]), 89_000, "admitted"],
  [put("old", DELETION), 94_000, "admitted"],
  [put("old", DELETION), 95_000, "reserve"],
])("the reserve: case %#", (operation, usedBytes, expected) => {
  expect(decide(operation, 0, usedBytes)).toBe(expected);
});

test("a prefix over its limit does not get the reserve's room for deletions", () => {
  expect(decide(put("/t/a/old", DELETION), 500, 94_000)).toBe("admitted");
  expect(decide(put("/t/a/old", DELETION), 1000, 94_000)).toBe("reserve");
});

test.each([
  ["k8s\0\x0a\x00\x12\x07\x0a\x05\x0a\x01n\x4a\x00", true],
  ["k8s\0\x0a\x00\x12\x07\x0a\x03\x0a\x01n\x4a\x00", false],
  ["k8s\0\x12\x7f", false],
  ["k8s:enc:aescbc:v1:", true],
  ['{"data":"\\"deletionTimestamp\\":\\""}', false],
])("%j may be a deletion: %s", (value, expected) => {
  expect(mayBeDeletion(bytes(value))).toBe(expected);
});

test("the number of tracked prefixes is bounded, and the largest stays", () => {
  const usage = new PrefixUsage(RULES);
  usage.add(bytes("/t/large/k"), 900);
  for (let at = 0; at < 2 * PREFIXES_MAX; at++) usage.add(bytes(`/t/${at}/k`), 1);
  expect([...usage.quotas].length).toBeLessThanOrEqual(PREFIXES_MAX);
  expect(usage.quotaOf(bytes("/t/large/other"))?.usedBytes).toBe(900);
});
