// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { counted } from "../../base/counted.ts";
import { errorText } from "../../base/error-text.ts";
import { goQuote } from "../../base/go-quote.ts";
import { prefixRange } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { type Call, command } from "../../cli/command.ts";
import { durationMs, openSession } from "../../cli/connect.ts";
import { badArguments, CommandFailure } from "../../cli/failures/exit-code.ts";
import { boolFlag, type FlagValues, int64Flag, repeatedFlag } from "../../cli/flags/flag.ts";
import { keyFlags, selectionFlags } from "../../cli/flags/key-flags.ts";
import { selectionOf } from "../../cli/flags/selection-flags.ts";
import { viewFlags, viewOf } from "../../cli/flags/view-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { unlessStored, wantedKeys, withKeys } from "../../cli/keys/open-keys.ts";
import { Records } from "../../cli/keys/records.ts";
import { isFormat } from "../../cli/print/printer.ts";
import { unusedText } from "../../recovery/undo/selection.ts";
import { FoundOutput } from "./grep/found-output.ts";
import { compilePatterns, withTimeLimit } from "./grep/pattern.ts";
import { type Found, type Query, searchPair } from "./grep/search.ts";

/** The exit codes of grep. */
const EXIT_CODES = { found: 0, nothing: 1, trouble: 2 } as const;
/** The pattern has --command-timeout for about this much data. */
const BATCH_BYTES = 1 << 20;

export const grep = command({
  words: ["grep"],
  group: CtlGroup.keyValue,
  isOwn: true,
  summary: "Searches keys and values, also inside Kubernetes objects",
  description:
    "Searches keys and values, also inside Kubernetes objects.\n\n" +
    "Prints KEY for a key that matches, and KEY:LINE for each line of a value that matches. The\n" +
    "pattern is a regular expression of JavaScript, with the classes of grep -E for ASCII. Kubernetes\n" +
    "objects are searched as YAML.\n\n" +
    "Exit codes: 0 something was found, 1 nothing was found, 2 an error, or nothing was found\nand some objects could not be searched.",
  examples: [
    "grep nginx:1.26 /registry/deployments/ --namespace shop",
    "grep -il password --snapshot backup.db",
    "grep db.example.org /app/ --from /backups --at 2027-01-31T23:59",
    "grep -n -C2 replicas /registry/deployments/default/web",
  ],
  synopsis: "grep [options] <pattern> [prefix]",
  usageExitCode: EXIT_CODES.trouble,
  args: {
    pattern: { name: "pattern", required: true, description: "regular expression" },
    prefix: { name: "prefix", description: "prefix of the keys; all keys by default" },
  },
  flags: {
    ...keyFlags,
    ...viewFlags,
    ...selectionFlags,
    regexp: {
      ...repeatedFlag("a pattern, instead of the argument; can be repeated"),
      mayBeEmpty: true,
      char: "e",
    },
    "extended-regexp": boolFlag("patterns are regular expressions, the default", { char: "E" }),
    "fixed-strings": boolFlag("patterns are plain text", { char: "F" }),
    "ignore-case": boolFlag("ignore the difference of upper and lower case", { char: "i" }),
    "word-regexp": boolFlag("match only whole words"),
    "line-regexp": boolFlag("match only whole lines and keys", { char: "x" }),
    "invert-match": boolFlag("select the lines that do not match", { char: "v" }),
    "keys-only": boolFlag("search only keys, and read no values"),
    "values-only": boolFlag("search only values"),
    "files-with-matches": boolFlag("print only the keys with a match", { char: "l" }),
    "files-without-match": boolFlag("print only the keys without a match", { char: "L" }),
    count: boolFlag("print KEY:COUNT for each key with a match", { char: "c" }),
    quiet: boolFlag("print nothing, and end at the first match", { char: "q" }),
    "only-matching": boolFlag("print only the matching parts of lines", { char: "o" }),
    "line-number": boolFlag("print the number of each line in its value", { char: "n" }),
    text: boolFlag("also print the lines of binary values", { char: "a" }),
    "max-count": { ...int64Flag("select at most this many lines of each value"), char: "m" },
    "after-context": { ...int64Flag("lines to print after each match"), char: "A" },
    "before-context": { ...int64Flag("lines to print before each match"), char: "B" },
    "context-lines": { ...int64Flag("lines to print before and after each match"), char: "C" },
  },
  run,
});

async function run(call: Call): Promise<number> {
  try {
    return (await search(call)) ? EXIT_CODES.found : EXIT_CODES.nothing;
  } catch (error) {
    // A script would take the usual exit code 1 for "nothing was found".
    throw new CommandFailure(EXIT_CODES.trouble, errorText(error), {
      cause: error instanceof OperatingError ? error.cause : error,
    });
  }
}

/** Returns whether anything was selected. */
async function search(call: Call): Promise<boolean> {
  const { values, positional } = call;
  const format = values.text("write-out");
  if (!isFormat(format, false))
    throw badArguments(
      `-w takes an output format, not ${goQuote(format)}; whole words need --word-regexp`,
    );
  const words = [...positional];
  const patterns = values.changed("regexp") ? values.list("regexp") : words.splice(0, 1);
  if (patterns.length === 0 || words.length > 1)
    throw badArguments("grep takes a pattern, and optionally a prefix");
  const query = queryOf(values, patterns);
  const range = prefixRange(words[0] ?? "");
  const selection = selectionOf(values, words[0] ?? "");
  const wanted = wantedKeys(values, range);
  const session = await openSession(call, unlessStored(values));
  const records = await Records.open(call, session.format);
  const output = new FoundOutput(call, records, query.linesBefore + query.linesAfter > 0);
  const limited = withTimeLimit(durationMs(values, "command-timeout"));
  const wantsOthers = values.bool("files-without-match");
  const unread = { secret: 0, encrypted: 0, undecoded: 0 };
  let isFound = false;
  await withKeys(call, session, wanted, async (source) => {
    for await (const kvs of batches(source.pieces(range, !query.searchesValues))) {
      const selected = kvs.filter(({ key }) => selection.has(binaryString(key)));
      for (const found of limited(() => selected.map((kv) => searchPair(kv, query)))) {
        const isMatch = found.isKeySelected || found.lines.length > 0;
        if (found.unread !== undefined) unread[found.unread]++;
        isFound ||= isMatch;
        if (isFound && values.bool("quiet")) return;
        // It is not known that an object without a match has none in its unread part.
        if (!isMatch && found.unread !== undefined) continue;
        if (isMatch === wantsOthers || values.bool("quiet")) continue;
        if (wantsOthers || values.bool("files-with-matches")) output.writeKey(found.key);
        else output.write(found);
      }
      records.flush();
    }
  });
  const [mistyped] = selection.unused.filter(({ flag }) => flag !== "exclude");
  if (!isFound && mistyped !== undefined)
    throw new OperatingError(unusedText(mistyped.flag, mistyped.text, "key"));
  const note = unreadText(unread);
  if (!isFound && note !== "") throw new OperatingError(`nothing was found; ${note}`);
  if (!values.bool("quiet") && note !== "") call.terminal.error(`${note}\n`);
  return isFound;
}

function queryOf(values: FlagValues, patterns: readonly string[]): Query {
  for (const pair of [
    ["keys-only", "values-only"],
    ["extended-regexp", "fixed-strings"],
  ]) {
    if (pair.every((name) => values.bool(name)))
      throw badArguments(`--${pair.join(" and --")} exclude each other`);
  }
  const lines = (name: string, otherwise: number): number => {
    if (values.counter(name) < 0) throw badArguments(`--${name} must not be negative`);
    return values.changed(name) ? values.counter(name) : otherwise;
  };
  const isInverted = values.bool("invert-match");
  const needsOne = ["quiet", "files-with-matches", "files-without-match"].some((name) =>
    values.bool(name),
  );
  const around = lines("context-lines", 0);
  const word = values.bool("word-regexp") ? "word" : "any";
  return {
    pattern: compilePatterns(patterns, {
      isFixed: values.bool("fixed-strings"),
      ignoresCase: values.bool("ignore-case"),
      extent: values.bool("line-regexp") ? "line" : word,
    }),
    view: viewOf(values),
    // Nearly every key would be selected for not having the text that its value is tested for.
    searchesKeys: values.bool("keys-only") || !(values.bool("values-only") || isInverted),
    searchesValues: !values.bool("keys-only"),
    isInverted,
    linesMax: Math.min(lines("max-count", Infinity), needsOne ? 1 : Infinity),
    linesBefore: lines("before-context", around),
    linesAfter: lines("after-context", around),
  };
}

async function* batches(pieces: AsyncIterable<readonly KeyValue[]>): AsyncGenerator<KeyValue[]> {
  for await (const kvs of pieces) {
    let [first, bytes] = [0, 0];
    for (const [at, { key, value }] of kvs.entries()) {
      bytes += key.length + value.length;
      if (bytes < BATCH_BYTES && at < kvs.length - 1) continue;
      yield kvs.slice(first, at + 1);
      [first, bytes] = [at + 1, 0];
    }
  }
}

/** Without this, "nothing was found" would claim more than was checked. */
function unreadText({
  secret,
  encrypted,
  undecoded,
}: Record<NonNullable<Found["unread"]>, number>): string {
  const parts = [
    secret > 0 && `the data of ${counted(secret, "Secret")} (see --show-secrets)`,
    encrypted > 0 && `${counted(encrypted, "object")} that kube-apiserver has encrypted`,
    undecoded > 0 && `${counted(undecoded, "object")} with parts that cannot be decoded`,
  ].filter((part) => part !== false);
  return parts.length === 0 ? "" : `not searched: ${parts.join(", and ")}`;
}
