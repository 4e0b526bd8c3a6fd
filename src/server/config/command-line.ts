// SPDX-License-Identifier: Apache-2.0

import { goQuote } from "../../base/go-quote.ts";
import type { FlagRow } from "./flag-row.ts";
import { findFlag, isBooleanFlag } from "./flag-table.ts";
import { type FlagValue, parseFlagValue } from "./flag-value.ts";
import { removedFlags } from "./removed-flags.ts";

export interface CommandLine {
  readonly kind: "parsed";
  /** The values of the flags that were given; the last one wins. */
  readonly values: ReadonlyMap<string, FlagValue>;
  /** Flags that were given more than once. */
  readonly repeated: ReadonlySet<string>;
  /** The words from the first one that is no flag. */
  readonly rest: readonly string[];
  /** Errors, in order. Go's `flag` package prints the first one, then the usage. */
  readonly refusals: readonly string[];
}

export type CommandLineResult = CommandLine | { readonly kind: "help" };

/**
 * Reads flags as Go's `flag` package does: one dash or two, `-x v` or `-x=v`, booleans without a
 * value, parsing ends at the first word that is no flag or behind `--`. Behind a refusal, where Go
 * stops, it goes on, to find all of them.
 * @param removed flags of earlier versions that are accepted too
 */
export function parseCommandLine(
  argv: readonly string[],
  removed: readonly FlagRow[] = [],
): CommandLineResult {
  const values = new Map<string, FlagValue>();
  const repeated = new Set<string>();
  const refusals: string[] = [];
  let at = 0;
  while (at < argv.length) {
    const word = argv[at] ?? "";
    if (word.length < 2 || !word.startsWith("-")) break;
    at += 1;
    if (word === "--") break;
    const flag = parseFlag(word, argv[at], values, removed);
    if (flag === "help") {
      if (refusals.length === 0) return { kind: "help" };
      continue;
    }
    at += flag.words;
    if ("error" in flag) {
      refusals.push(flag.error);
    } else {
      if (values.has(flag.name)) repeated.add(flag.name);
      values.set(flag.name, flag.value);
    }
  }
  return { kind: "parsed", values, repeated, rest: argv.slice(at), refusals };
}

/** The number of words after the flag that belong to it. */
interface Extent {
  readonly words: number;
}
type Refused = Extent & { readonly error: string };
type ReadFlag = Extent & { readonly name: string; readonly value: FlagValue };

function parseFlag(
  word: string,
  next: string | undefined,
  values: ReadonlyMap<string, FlagValue>,
  removed: readonly FlagRow[],
): ReadFlag | Refused | "help" {
  const body = word.slice(word.startsWith("--") ? 2 : 1);
  if (/^[-=]/.test(body)) return { error: `bad flag syntax: ${word}`, words: 0 };
  const equals = body.indexOf("=");
  const name = equals < 0 ? body : body.slice(0, equals);
  const given = equals < 0 ? undefined : body.slice(equals + 1);
  const row = findFlag(name) ?? removed.find((one) => one.name === name);
  if (row === undefined) {
    if (name === "help" || name === "h") return "help";
    // What follows is most likely its value.
    const words = given === undefined && next?.startsWith("-") === false ? 1 : 0;
    return { error: `flag provided but not defined: -${name}`, words };
  }
  const boolean = isBooleanFlag(row);
  const words = given === undefined && !boolean ? 1 : 0;
  const text = given ?? (boolean ? "true" : next);
  if (text === undefined) return { error: `flag needs an argument: -${name}`, words };
  const parsed = parseFlagValue(row, text, values.get(name));
  if (parsed.ok) return { name, value: parsed.value, words };
  const target = boolean ? `boolean value ${goQuote(text)} for` : `value ${goQuote(text)} for flag`;
  return { error: `invalid ${target} -${name}: ${parsed.error}`, words };
}

export function isHelpRequest(argv: readonly string[]): boolean {
  return parseCommandLine(argv, removedFlags).kind === "help";
}
