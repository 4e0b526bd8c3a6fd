// SPDX-License-Identifier: Apache-2.0
//
// What the flags of rate limits and of quotas have in common: a list of rules, their syntax, and a mode.

import type { Settings } from "./settings.ts";

type RuleList = "rate-limits" | "prefix-quotas" | "quota-exempt-prefixes";

/** The message of the log line for a `RuleDoubt`. */
export const DOUBTFUL_RULE = "a rule may not work as intended";

/** A rule that is accepted, but most likely a mistake. */
export type RuleDoubt = {
  readonly option: RuleList;
  readonly rule: string;
  readonly reason: string;
};

/** A rule is `KIND=SUBJECT`, then any of its limits as `NAME=VALUE`. */
export interface RuleWords<Kind extends string> {
  readonly kind: Kind;
  /** Without the quotes around it. */
  readonly subject: string;
  readonly limits: ReadonlyMap<string, string>;
}

/** The words of a rule, or what is wrong with the text. */
export function parseRule<Kind extends string>(
  text: string,
  kinds: readonly Kind[],
  limitNames: readonly string[],
): RuleWords<Kind> | string {
  const [head = "", name, subject = ""] = /^(\w+)=("[^"]+"|'[^']+'|\S+)(?:\s+|$)/.exec(text) ?? [];
  const kind = kinds.find((each) => each === name);
  if (kind === undefined) return `does not begin with ${kinds.join("= or ")}=`;
  const limits = new Map<string, string>();
  for (const word of text.slice(head.length).match(/\S+/g) ?? []) {
    const [, limit = "", value = ""] = /^(\w+)=(.*)$/.exec(word) ?? [];
    if (!limitNames.includes(limit)) return `has the unknown limit ${word}`;
    if (limits.has(limit)) return `has ${limit} twice`;
    limits.set(limit, value);
  }
  return { kind, subject: unquoted(subject), limits };
}

export function unquoted(text: string): string {
  return /^(["'])(.+)\1$/.exec(text)?.[2] ?? text;
}

/** Punctuation that is more likely a mistake in a rule than a part of a name. */
export function punctuationDoubt(subject: string): string | undefined {
  const found = /["'`“”‘’,;=\\[\]{}<>^$?]/.exec(subject)?.[0];
  return found && `the character ${found} is matched literally; remove it unless the name has it`;
}

/** A rule without a limit only exempts from later rules. */
export const LAST_WITHOUT_LIMIT = "it has no limit, and no later rule to exempt from; add a limit";

export function shadowedBy(earlier: string): string {
  return `it never applies, because ${JSON.stringify(earlier)} matches first; swap them, or remove one`;
}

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
