// SPDX-License-Identifier: Apache-2.0

import { closeNames, helpFlag } from "../command-tree.ts";
import type { ManifestFlag } from "../help/manifest.ts";
import { boolFlag, type Flags, textFlag } from "./flag.ts";
import { type FlagParse, type ParsedWords, parseFlags } from "./flag-parser.ts";

/** For the error of an unknown flag, a line with the flags that have similar names; otherwise empty. */
export function flagHint(flags: Flags, error: string): string {
  const isForFormat = /^unknown (?:flag: --(?:json|yaml|output|format)$|shorthand flag: 'o')/;
  if (isForFormat.test(error) && flags["write-out"] !== undefined)
    return `Did you mean -w ${error.includes("yaml") ? "yaml" : "json"}?\n`;
  const typed = /^unknown flag: --(.*)$/.exec(error)?.[1];
  const close = typed === undefined ? [] : closeNames(Object.keys(flags), typed);
  return close.length === 0
    ? ""
    : `Did you mean ${close.map((name) => `--${name}`).join(" or ")}?\n`;
}

/**
 * Parses the command line of a command that has only a help page and no `Program`, such as `etcdx dev`.
 * Options are texts, with the defaults of the help.
 * @throws {Error} with a suggestion for a mistyped flag
 */
export function parseDescribedFlags(
  command: string,
  words: readonly string[],
  described: readonly ManifestFlag[],
): ParsedWords {
  const entries = described.map(({ name, type, summary, default: value = "" }) => {
    return [name, type === "boolean" ? boolFlag(summary) : textFlag(summary, { value })];
  });
  const flags: Flags = { ...Object.fromEntries(entries), help: helpFlag(command) };
  // With an empty shell variable as its value, an option would otherwise consume the next flag.
  const bare = described.find(
    ({ name, type }) =>
      type !== "boolean" &&
      words.some((word, index) => word === `--${name}` && words[index + 1]?.startsWith("--")),
  );
  const parsed: FlagParse =
    bare === undefined
      ? parseFlags(words, flags)
      : { ok: false, error: `flag needs an argument: --${bare.name}` };
  if (parsed.ok) return parsed.words;
  throw new Error(
    `${parsed.error}\n${flagHint(flags, parsed.error)}Run '${command} --help' for usage.`,
  );
}
