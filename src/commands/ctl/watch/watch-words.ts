// SPDX-License-Identifier: Apache-2.0

import type { ByteText } from "../../../base/byte-text.ts";
import { goQuote } from "../../../base/go-quote.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";

/** The watched range, and the command to run for every event, if any. */
export interface WatchWords {
  readonly key: ByteText;
  readonly rangeEnd: ByteText | undefined;
  readonly command: readonly ByteText[];
}

/** A range from environment variables, instead of words. */
export interface EnvironmentRange {
  readonly key: ByteText;
  readonly rangeEnd: ByteText;
}

export const WATCH_WITHOUT_KEY = "bad number of arguments";
export const WATCH_WITHOUT_COMMAND =
  "bad number of arguments (found separator --, but no commands)";

/** @throws {CommandFailure} for an end without a key */
export function environmentRange(key = "", rangeEnd = ""): EnvironmentRange {
  if (key === "" && rangeEnd !== "") {
    const quoted = goQuote(rangeEnd);
    throw badArguments(`ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END=${quoted}`);
  }
  return { key, rangeEnd };
}

/**
 * Parses the words of a watch: key and range end before `--`, a command after it. If the key comes
 * from the environment, no word may contain one.
 * @throws {CommandFailure} for invalid combinations of arguments
 */
export function watchWords(
  positional: readonly ByteText[],
  countAtDash: number | undefined,
  environment: EnvironmentRange,
): WatchWords {
  const words = positional.slice(0, countAtDash);
  const command = countAtDash === undefined ? [] : positional.slice(countAtDash);
  const known = environment.key !== "";
  if (words.length === 0 && !known) throw badArguments(WATCH_WITHOUT_KEY);
  if (countAtDash !== undefined && command.length === 0) {
    throw badArguments(WATCH_WITHOUT_COMMAND);
  }
  if (words.length > 0 && known) {
    throw badArguments("bad number of arguments (found conflicting environment key)");
  }
  if (known) {
    const rangeEnd = environment.rangeEnd === "" ? undefined : environment.rangeEnd;
    return { key: environment.key, rangeEnd, command };
  }
  return { ...firstRange(words), command };
}

/** With more than two words etcdctl uses only the first. */
function firstRange(words: readonly ByteText[]): Omit<WatchWords, "command"> {
  const [key = "", second] = words;
  return { key, rangeEnd: words.length === 2 ? second : undefined };
}

/**
 * The same for a line of an interactive watch. Here a range from the environment is added before
 * the words of a line with a command, and a line may have no key at all.
 * @returns undefined without a key
 * @throws {CommandFailure} for invalid combinations of arguments
 */
export function interactiveWatchWords(
  positional: readonly ByteText[],
  countAtDash: number | undefined,
  { key, rangeEnd }: EnvironmentRange,
): WatchWords | undefined {
  const known = key === "" ? [] : [key, ...(rangeEnd === "" ? [] : [rangeEnd])];
  const command = countAtDash === undefined ? [] : positional.slice(countAtDash);
  const words = [...known, ...positional.slice(0, countAtDash)];
  if (countAtDash === undefined) {
    if (words.length === 0) throw badArguments(WATCH_WITHOUT_KEY);
    if (known.length > 0 && positional.length > 0) {
      throw badArguments("bad number of arguments (found conflicting environment key)");
    }
  }
  return words.length === 0 ? undefined : { ...firstRange(words), command };
}
