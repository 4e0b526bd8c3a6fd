// SPDX-License-Identifier: Apache-2.0

import { BlockList, isIP } from "node:net";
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
} from "./rule-flags.ts";
import type { Settings } from "./settings.ts";

/** Limits per second for each user or address that matches; infinite where none is given. */
export interface RateRule {
  /** As it was written. */
  readonly text: string;
  readonly by: "user" | "address";
  /** `*`, a user's name, an IP address or a CIDR block. */
  readonly match: string;
  readonly requests: number;
  readonly bytes: number;
}

export interface RateLimitConfig {
  readonly rules: readonly RateRule[];
  /** False: requests over a limit are counted and logged, but served. */
  readonly isEnforced: boolean;
}

const EXAMPLE = '"user=app requests=100 bytes=1MiB" or "address=10.0.0.0/8 requests=500"';
/** A smaller size most likely lacks its unit. */
const BYTES_PLAUSIBLE_MIN = 1000;

export function readRateLimits(settings: Settings): RateLimitConfig {
  const rules = ruleTexts(settings, "rate-limits").map(parseRateRule);
  return {
    rules: rules.filter((rule) => typeof rule !== "string"),
    isEnforced: settings.text("rate-limit-mode") !== "log",
  };
}

export function rateLimitProblem(settings: Settings): string | undefined {
  return (
    modeProblem(settings, "rate-limit-mode") ??
    ruleProblem(settings, "rate-limits", parseRateRule, EXAMPLE)
  );
}

/** A rule, or what is wrong with the text. */
export function parseRateRule(text: string): RateRule | string {
  const words = parseRule(text, ["user", "address"], ["requests", "bytes"]);
  if (typeof words === "string") return words;
  const { kind: by, subject: match } = words;
  if (by === "address" && !isAddressPattern(match)) return "has no IP address, CIDR block or *";
  const limits = { requests: Number.POSITIVE_INFINITY, bytes: Number.POSITIVE_INFINITY };
  for (const name of ["requests", "bytes"] as const) {
    const value = words.limits.get(name);
    if (value === undefined) continue;
    const limit = (name === "bytes" ? parseByteSize(value) : Number(value)) ?? 0;
    if (!(limit > 0 && Number.isFinite(limit))) return `needs a number above 0 for ${name}`;
    limits[name] = limit;
  }
  return { text, by, match, ...limits };
}

export function* rateLimitDoubts(settings: Settings): Iterable<RuleDoubt> {
  const { rules } = readRateLimits(settings);
  for (const by of ["user", "address"]) {
    const ofKind = rules.filter((rule) => rule.by === by);
    const byMatch = new Map<string, RateRule>();
    const blocks: { readonly rule: RateRule; readonly matches: (name: string) => boolean }[] = [];
    for (const rule of ofKind) {
      const [address = ""] = rule.match.split("/");
      const earlier =
        byMatch.get("*") ??
        byMatch.get(rule.match) ??
        blocks.find((block) => hostBits(block.rule) >= hostBits(rule) && block.matches(address))
          ?.rule;
      const reason = earlier ? shadowedBy(earlier.text) : doubtOf(rule, rule === ofKind.at(-1));
      if (reason !== undefined) yield { option: "rate-limits", rule: rule.text, reason };
      if (earlier !== undefined) continue;
      byMatch.set(rule.match, rule);
      if (by === "address" && hostBits(rule) > 0) blocks.push({ rule, matches: matcherOf(rule) });
    }
  }
}

function doubtOf({ text, match, requests, bytes }: RateRule, isLast: boolean): string | undefined {
  if (match !== "*" && match.includes("*")) return "* is matched literally unless it stands alone";
  if (/\s(requests|bytes)=[1-9]\d{0,2}\.\d{3}(\s|$)/.test(text))
    return "the dot is a decimal point; write thousands without one";
  if (bytes < BYTES_PLAUSIBLE_MIN)
    return `it allows ${bytes} bytes a second; add a unit, such as MiB`;
  if (isLast && !Number.isFinite(Math.min(requests, bytes))) return LAST_WITHOUT_LIMIT;
  return punctuationDoubt(match);
}

/** The bits of an address that a rule's block leaves open. */
function hostBits({ match }: RateRule): number {
  const [address = "", bits] = match.split("/");
  return bits === undefined ? 0 : (isIP(address) === 4 ? 32 : 128) - Number(bits);
}

/** Returns a test of whether a user's name or an address is the rule's. */
export function matcherOf({ by, match }: RateRule): (name: string) => boolean {
  if (match === "*") return () => true;
  if (by === "user") return (name) => name === match;
  const familyOf = (address: string) => (isIP(address) === 4 ? "ipv4" : "ipv6");
  const [address = "", bits] = match.split("/");
  const block = new BlockList();
  if (bits === undefined) block.addAddress(address, familyOf(address));
  else block.addSubnet(address, Number(bits), familyOf(address));
  return (name) => isIP(name) !== 0 && block.check(name, familyOf(name));
}

function isAddressPattern(match: string): boolean {
  if (match === "*") return true;
  const [, address = "", bits = "0"] = /^([^/%]+)(?:\/(\d+))?$/.exec(match) ?? [];
  const family = isIP(address);
  return family !== 0 && Number(bits) <= (family === 4 ? 32 : 128);
}
