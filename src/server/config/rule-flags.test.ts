// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { checkConfig, DOUBTFUL_RULE } from "./index.ts";

function check(file: string) {
  const report = checkConfig(["--config-file=f"], {}, () => file, { programName: "etcdx" });
  return { ...report, doubts: report.warnings.filter((text) => text.startsWith(DOUBTFUL_RULE)) };
}

const withRules = (key: string, rules: readonly string[]) =>
  check(`${key}: ${JSON.stringify(rules)}`);

test("quotes around a subject are not part of it", () => {
  const quotas = withRules("prefix-quotas", [
    'prefix="/a b/*/" bytes=1MB',
    "prefix='/c/' bytes=5%",
  ]);
  expect(quotas.config?.quotaRules.prefixes.map(({ pattern }) => pattern)).toEqual([
    "/a b/*/",
    "/c/",
  ]);
  const rates = withRules("rate-limits", [
    'user="batch" requests=50',
    'address="::1" requests=0.5',
  ]);
  expect(rates.config?.rateLimits.rules.map(({ match }) => match)).toEqual(["batch", "::1"]);
  expect([...quotas.doubts, ...rates.doubts]).toEqual([]);
});

test("compact_rev_key is exempt, whatever the list has", () => {
  const { config } = withRules("quota-exempt-prefixes", ['"/service/"']);
  expect(config?.quotaRules.exempt).toEqual(["compact_rev_key", "/service/"]);
});

test.each([
  [
    "prefix-quotas",
    ["prefix=/t/*/ bytes=1MiB", "prefix=/t/big/ bytes=1GiB"],
    "/t/big/.*never applies",
  ],
  ["prefix-quotas", ["prefix=/t/ bytes=1MiB", "prefix=/t/*/ bytes=1kB"], "never applies"],
  ["prefix-quotas", ["prefix=/registry/leases/a/ bytes=1MiB"], "quota-exempt-prefixes"],
  ["prefix-quotas", ['prefix="/app/ bytes=1MiB'], 'character " is matched literally'],
  ["prefix-quotas", ["prefix=/app/ bytes=1TB"], "above --quota-backend-bytes"],
  ["prefix-quotas", ["prefix=/app/"], "no limit"],
  ["quota-exempt-prefixes", ["prefix=/app/"], "character = is matched literally"],
  ["rate-limits", ["user=* requests=5", "user=root"], "user=root.*never applies"],
  ["rate-limits", ["user=a requests=5", "user=a bytes=1MB"], "never applies"],
  [
    "rate-limits",
    ["address=10.0.0.0/8 requests=5", "address=10.1.0.0/16 requests=9"],
    "never applies",
  ],
  ["rate-limits", ["user=team-* requests=5"], "literally"],
  ["rate-limits", ["user=a requests=1.000"], "decimal point"],
  ["rate-limits", ["user=a bytes=5"], "add a unit"],
])("%s %j starts with a warning", (key, rules, reason) => {
  const { problems, doubts } = withRules(key, rules);
  expect(problems).toEqual([]);
  expect(doubts).toEqual([expect.stringMatching(new RegExp(reason))]);
});

test.each([
  ["prefix-quotas", ["prefix=/t/ops/", "prefix=/t/*/ bytes=200MiB"]],
  ["prefix-quotas", ["prefix=/registry/*.*/*/ bytes=25%", "prefix=/registry/*/ bytes=40%"]],
  ["rate-limits", ["user=root", "user=* requests=1000", "address=* requests=9"]],
  ["rate-limits", ["address=10.0.0.0/16", "address=10.0.0.0/8 requests=9"]],
])("%s %j gets no warning", (key, rules) => {
  expect(withRules(key, rules)).toMatchObject({ problems: [], doubts: [] });
});

test("a size in the file may be a number", () => {
  expect(check("quota-reserve: 104857600").config?.quotaRules.reserve).toEqual({
    bytes: 104_857_600,
  });
});

test.each([
  ["quota-mode: ENFORCE", '--quota-mode must be enforce or log (got "ENFORCE")'],
  [
    "prefix-quotas:\n  - {prefix: /a/, bytes: 1MB}",
    "prefix-quotas: expected a list with one line of text for each item, such as - name=value, found object",
  ],
  ["space-monitor: often", "space-monitor: expected true or false, found string"],
])("%j is rejected in plain words", (file, problem) => {
  expect(check(file).problems).toEqual([problem]);
});
