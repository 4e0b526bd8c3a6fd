// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../base/binary-string.ts";
import {
  type Limit,
  type PrefixRule,
  QUOTA_BYTES_DEFAULT,
  type QuotaRules,
} from "../../core/quota/index.ts";
import { parseByteSize } from "./byte-size.ts";
import { modeProblem, ruleProblem, ruleTexts } from "./rule-flags.ts";
import type { Settings } from "./settings.ts";

const EXAMPLE = '"prefix=/tenants/*/ bytes=200MiB" or "prefix=/registry/*/ bytes=25%"';
/** A smaller size most likely lacks its unit. */
const BYTES_MIN = 1000;

export function readQuotaRules(settings: Settings): QuotaRules {
  const rules = ruleTexts(settings, "prefix-quotas").map(parsePrefixRule);
  return {
    reserve: parseLimit(settings.text("quota-reserve")),
    prefixes: rules.filter((rule) => typeof rule !== "string"),
    exempt: ruleTexts(settings, "quota-exempt-prefixes").map(asBytes),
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

const asBytes = (text: string): string => binaryString(Buffer.from(text));

function parseLimit(text: string): Limit | undefined {
  const percent = Number(/^(\d+(?:\.\d+)?)%$/.exec(text)?.[1]);
  if (percent > 0 && percent <= 100) return { share: percent / 100 };
  const bytes = parseByteSize(text) ?? 0;
  return bytes >= BYTES_MIN ? { bytes } : undefined;
}

/** A rule, or what is wrong with the text. */
export function parsePrefixRule(text: string): PrefixRule | string {
  const [subject = "", word, ...more] = text.split(/\s+/);
  const prefix = /^prefix=(.+)$/.exec(subject)?.[1];
  if (prefix === undefined) return "does not begin with prefix=";
  if (prefix.includes("*") && !prefix.endsWith("/")) return "has a *, and so must end in /";
  const pattern = asBytes(prefix);
  if (word === undefined) return { text, pattern, limit: undefined };
  const unknown = word.startsWith("bytes=") ? more[0] : word;
  if (unknown !== undefined) return `has the unknown or repeated limit ${unknown}`;
  const limit = parseLimit(word.slice("bytes=".length));
  return limit
    ? { text, pattern, limit }
    : "needs a size of 1kB or more, or a percentage, for bytes";
}
