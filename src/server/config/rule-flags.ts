// SPDX-License-Identifier: Apache-2.0
//
// What the flags of rate limits and of quotas have in common: a list of rules, and a mode.

import type { Settings } from "./settings.ts";

type RuleList = "rate-limits" | "prefix-quotas" | "quota-exempt-prefixes";

export function ruleTexts(settings: Settings, flag: RuleList): string[] {
  return settings
    .list(flag)
    .map((text) => text.trim())
    .filter((text) => text !== "");
}

/** @param parse returns a rule, or what is wrong with the text */
export function ruleProblem(
  settings: Settings,
  flag: RuleList,
  parse: (text: string) => object | string,
  example: string,
): string | undefined {
  for (const text of ruleTexts(settings, flag)) {
    const rule = parse(text);
    if (typeof rule !== "string") continue;
    return `--${flag}: ${JSON.stringify(text)} ${rule}; a rule looks like ${example}`;
  }
  return undefined;
}

export function modeProblem(
  settings: Settings,
  flag: "rate-limit-mode" | "quota-mode",
): string | undefined {
  const mode = settings.text(flag);
  if (mode === "enforce" || mode === "log") return undefined;
  return `--${flag} must be enforce or log (got ${JSON.stringify(mode)})`;
}
