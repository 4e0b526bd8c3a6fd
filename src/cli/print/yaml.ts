// SPDX-License-Identifier: Apache-2.0

import { answerTree, type Spell, textOrBytes } from "./answer-tree.ts";
import { jsonPrinter, rangeLine } from "./json.ts";
import type { Printer, PrintOptions } from "./printable.ts";
import { yamlText } from "./yaml-text.ts";

/** Consecutive answers are documents of one stream. */
const STREAMED: ReadonlySet<string> = new Set(["watch", "leaseKeepAlive"]);

/** The fields of the JSON output, with keys and values as text if possible. */
export function yamlPrinter(options: PrintOptions, spell: Spell = textOrBytes): Printer {
  const printers = Object.entries(jsonPrinter(options)).map(([name, print]) => {
    const start = STREAMED.has(name) ? "---\n" : "";
    const toYaml = (answer: never): string =>
      start + yamlText(answerTree(String(print(answer)), spell));
    return [name, toYaml];
  });
  const get: Printer["get"] = (part) =>
    yamlText(answerTree(rangeLine(part), spell)).slice(part.hasEarlier ? "kvs:\n".length : 0);
  return { ...(Object.fromEntries(printers) as Printer), get };
}
