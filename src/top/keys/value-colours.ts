// SPDX-License-Identifier: Apache-2.0

import type { Colour, Row, Span } from "../row.ts";

const NAME: Colour = "cyan";
const TEXT: Colour = "green";
/** Also of `true`, `false` and `null`. */
const NUMBER: Colour = "magenta";

const JSON_PARTS = /("(?:[^"\\]|\\.)*")(:?)|[^\s"[\]{},:]+/g;
/** The indentation, a name with its colon, and the rest. */
const YAML_LINE = /^((?: |- )*)("(?:[^"\\]|\\.)*"|[^\s"'|>][^:]*)(?=:(?: |$))(.*)$/;
const YAML_NUMBER = /^(?:-?\d[\d.eE+-]*|true|false|null)$/;
/** Signs of structure: empty values, and the start of a text of several lines. */
const YAML_SIGN = /^(?:[[{|>].*)?$/;

/** A line of indented JSON with its names, texts and numbers in colours. */
export function colouredJson(line: string): Row {
  const spans: Span[] = [];
  let end = 0;
  for (const { 0: part, 1: text, 2: colon = "", index } of line.matchAll(JSON_PARTS)) {
    if (index > end) spans.push({ text: line.slice(end, index) });
    const color = text === undefined ? NUMBER : colon === "" ? TEXT : NAME;
    spans.push({ text: text ?? part, color });
    end = index + (text ?? part).length;
  }
  return [...spans, { text: line.slice(end) }];
}

/** A line of YAML with its names, texts and numbers in colours. */
export function colouredYaml(line: string): Row {
  const [, indent = "", name = "", rest = ""] = YAML_LINE.exec(line) ?? [];
  if (name !== "") {
    const value = rest.slice(2);
    return [
      { text: indent },
      { text: name, color: NAME },
      { text: rest.slice(0, 2) },
      scalar(value),
    ];
  }
  const start = /^(?: |- )*/.exec(line)?.[0] ?? "";
  return [{ text: start }, scalar(line.slice(start.length))];
}

function scalar(text: string): Span {
  if (YAML_SIGN.test(text)) return { text };
  return { text, color: YAML_NUMBER.test(text) ? NUMBER : TEXT };
}
