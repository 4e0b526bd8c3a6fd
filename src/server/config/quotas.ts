// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../base/binary-string.ts";
import {
  COMPACTOR_KEY,
  type Limit,
  type PrefixRule,
  patternsOf,
  QUOTA_BYTES_DEFAULT,
  type QuotaRules,
} from "../../core/quota/index.ts";
import { parseByteSize } from "./byte-size.ts";
import {
  LAST_WITHOUT_LIMIT,
  modeProblem,
  parseRule,
  punctuationDoubt,
  type RuleDoubt,
  ruleProblem,
  ruleTexts,
  shadowedBy,
  unquoted,
} from "./rule-flags.ts";
import type { Settings } from "./settings.ts";

const EXAMPLE = '"prefix=/tenants/*/ bytes=200MiB" or "prefix=/registry/*/ bytes=25%"';
/** A smaller size most likely lacks its unit. */
const BYTES_MIN = 1000;

export function readQuotaRules(settings: Settings): QuotaRules {
  const rules = ruleTexts(settings, "prefix-quotas").map(parsePrefixRule);
  return {
    reserve: parseLimit(settings.text("quota-reserve")),
    prefixes: rules.filter((rule) => typeof rule !== "string"),
    exempt: [
      ...new Set([
        COMPACTOR_KEY,
        ...ruleTexts(settings, "quota-exempt-prefixes").map(unquoted).map(asBytes),
      ]),
    ],
    isEnforced: settings.text("quota-mode") !== "log",
  };
}

export function quotaProblem(settings: Settings): string | undefined {
  const problem =
    modeProblem(settings, "quota-mode") ??
    ruleProblem(settings, "prefix-quotas", parsePrefixRule, EXAMPLE);
  if (problem !== undefined) return problem;
  const { reserve, prefixes, exempt } = readQuotaRules(settings);
  if (exempt.some((prefix) => prefix.includes("*") && !prefix.endsWith("/")))
    return "--quota-exempt-prefixes: a prefix with a * must end in /";
  const quotaBytes = Number(settings.integer("quota-backend-bytes")) || QUOTA_BYTES_DEFAULT;
  const needsQuota =
    reserve !== undefined || prefixes.some(({ limit }) => limit && "share" in limit);
  if (quotaBytes < 0 && needsQuota)
    return "--quota-reserve and percentages in --prefix-quotas need a quota: set --quota-backend-bytes above 0";
  const text = settings.text("quota-reserve");
  if (text === "") return undefined;
  const share = reserve && ("share" in reserve ? reserve.share : reserve.bytes / quotaBytes);
  if (share !== undefined && share <= 0.5) return undefined;
  return `--quota-reserve must be a size or a percentage, such as 100MiB or 5%, of at most half of the quota (got ${JSON.stringify(text)})`;
}

export function* quotaDoubts(settings: Settings): Iterable<RuleDoubt> {
  for (const rule of ruleTexts(settings, "quota-exempt-prefixes")) {
    const reason = punctuationDoubt(unquoted(rule));
    if (reason !== undefined) yield { option: "quota-exempt-prefixes", rule, reason };
  }
  const rules = readQuotaRules(settings);
  const { prefixes, exempt } = rules;
  const patterns = patternsOf(rules);
  const quotaBytes = Number(settings.integer("quota-backend-bytes")) || QUOTA_BYTES_DEFAULT;
  const doubtOf = ({ pattern, limit }: PrefixRule, at: number): string | undefined => {
    // As a key, the pattern's stars are matched only by stars: what matches it, matches all its keys.
    const bytes = Buffer.from(pattern, "latin1");
    const first = (patterns.match(bytes)?.index ?? 0) - exempt.length;
    if (first < 0 && limit !== undefined)
      return "it never applies, because its keys are in --quota-exempt-prefixes";
    if (first >= 0 && first < at) return shadowedBy(prefixes[first]?.text ?? "");
    if (limit === undefined && at === prefixes.length - 1) return LAST_WITHOUT_LIMIT;
    if (limit !== undefined && "bytes" in limit && quotaBytes > 0 && limit.bytes > quotaBytes)
      return "its limit is above --quota-backend-bytes, so the store fills first";
    return punctuationDoubt(bytes.toString());
  };
  for (const [at, rule] of prefixes.entries()) {
    const reason = doubtOf(rule, at);
    if (reason !== undefined) yield { option: "prefix-quotas", rule: rule.text, reason };
  }
}

const asBytes = (text: string): string => binaryString(Buffer.from(text));

function parseLimit(text: string): Limit | undefined {
  const percent = Number(/^(\d+(?:\.\d+)?)%$/.exec(text)?.[1]);
  if (percent > 0 && percent <= 100) return { share: percent / 100 };
  const bytes = parseByteSize(text) ?? 0;
  return bytes >= BYTES_MIN ? { bytes } : undefined;
}

/** A rule, or what is wrong with the text. */
export function parsePrefixRule(text: string): PrefixRule | string {
  const words = parseRule(text, ["prefix"], ["bytes"]);
  if (typeof words === "string") return words;
  const { subject: prefix, limits } = words;
  if (prefix.includes("*") && !prefix.endsWith("/")) return "has a *, and so must end in /";
  const pattern = asBytes(prefix);
  const size = limits.get("bytes");
  if (size === undefined) return { text, pattern, limit: undefined };
  const limit = parseLimit(size);
  return limit
    ? { text, pattern, limit }
    : "needs a size of 1kB or more, or a percentage, for bytes";
}
