// SPDX-License-Identifier: Apache-2.0

import { Document, visit } from "yaml";

/** The package leaves these unescaped, but YAML parsers reject or change them, or terminals act on them. */
const UNSAFE = /[\x7f-\x9f\u2028\u2029\ufffe\uffff\p{Bidi_Control}]/gu;

/**
 * Data as YAML that is also safe for YAML 1.1, where `yes` is a boolean. Bytes are marked as
 * binary. A separate bundle, since few commands need the package.
 */
export function yamlText(value: unknown): string {
  const document = new Document(value, { version: "1.1" });
  visit(document, {
    Scalar: (_, node) => {
      if (typeof node.value !== "string") return;
      // Only double quotes have escapes. A block of only white space loses its spaces.
      if (node.value.match(UNSAFE) || /^[ \t\n]+$/.test(node.value)) node.type = "QUOTE_DOUBLE";
    },
  });
  // If the package splits quoted text into lines, a line of one space becomes a backslash.
  return document
    .toString({ lineWidth: 0, doubleQuotedMinMultiLineLength: Number.POSITIVE_INFINITY })
    .replace(UNSAFE, (mark) => `\\u${mark.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
