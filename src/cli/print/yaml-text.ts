// SPDX-License-Identifier: Apache-2.0

import { type ScalarTag, stringify } from "yaml";

/** The package leaves these unescaped, but YAML parsers reject or change them, or terminals act on them. */
const UNSAFE = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff\p{Bidi_Control}]/gu;

/**
 * Text that some parser misreads without quotes: only white space, one line with a tab, text that begins
 * with a tab, the merge and value keys of YAML 1.1, and what only Go takes for a number, such as `0o644`.
 */
const MISREAD =
  /^(?:[ \t\n]+|[^\t\n]*\t[^\n]*|\n*\t.*|<<|=|[-+]?0_*[box][\da-f_]+|[-+.\d][-+.\de]*_[-+.\de_]*)$/is;

const escaped = (mark: string) => `\\u${mark.charCodeAt(0).toString(16).padStart(4, "0")}`;

/** Writes such text as a JSON string, which is also a double-quoted scalar of YAML. */
const quotedText: ScalarTag = {
  tag: "tag:yaml.org,2002:str",
  default: true,
  // The package prefers tags that have a `test`, such as its own for `<<`.
  test: MISREAD,
  identify: (value) => typeof value === "string" && (MISREAD.test(value) || !!value.match(UNSAFE)),
  resolve: (text) => text,
  stringify: ({ value }) => JSON.stringify(value).replace(UNSAFE, escaped),
};

/**
 * Data as YAML that is also safe for YAML 1.1, where `yes` is a boolean. Bytes are marked as
 * binary. A separate bundle, since few commands need the package.
 */
export function yamlText(value: unknown): string {
  return stringify(value, {
    version: "1.1",
    customTags: (tags) => [quotedText, ...tags],
    lineWidth: 0,
    // If the package splits quoted text into lines, a line of one space becomes a backslash.
    doubleQuotedMinMultiLineLength: Number.POSITIVE_INFINITY,
  });
}
