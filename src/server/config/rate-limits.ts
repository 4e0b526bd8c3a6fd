// SPDX-License-Identifier: Apache-2.0

import { isIP } from "node:net";
import { parseByteSize } from "./byte-size.ts";
import { modeProblem, ruleProblem, ruleTexts } from "./rule-flags.ts";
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
  const [subject = "", ...words] = text.split(/\s+/);
  const [, by, match = ""] = /^(user|address)=(.+)$/.exec(subject) ?? [];
  if (by !== "user" && by !== "address") return "does not begin with user= or address=";
  if (by === "address" && !isAddressPattern(match)) return "has no IP address, CIDR block or *";
  const limits = { requests: Number.POSITIVE_INFINITY, bytes: Number.POSITIVE_INFINITY };
  for (const word of words) {
    const [, name, value = ""] = /^(requests|bytes)=(.*)$/.exec(word) ?? [];
    if (name !== "requests" && name !== "bytes") return `has the unknown limit ${word}`;
    if (Number.isFinite(limits[name])) return `has ${name} twice`;
    const limit = (name === "bytes" ? parseByteSize(value) : Number(value)) ?? 0;
    if (!(limit > 0 && Number.isFinite(limit))) return `needs a number above 0 for ${name}`;
    limits[name] = limit;
  }
  return { text, by, match, ...limits };
}

function isAddressPattern(match: string): boolean {
  if (match === "*") return true;
  const [, address = "", bits = "0"] = /^([^/%]+)(?:\/(\d+))?$/.exec(match) ?? [];
  const family = isIP(address);
  return family !== 0 && Number(bits) <= (family === 4 ? 32 : 128);
}
