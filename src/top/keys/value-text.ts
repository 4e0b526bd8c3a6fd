// SPDX-License-Identifier: Apache-2.0

import { type ByteText, decodeBytes } from "../../base/byte-text.ts";
import { yamlText } from "../../cli/print/yaml-text.ts";
import type { DifferenceLine } from "../../cli/values/value-difference.ts";
import { type Form, storedLines } from "../../cli/values/value-lines.ts";
import { decodeKubernetes, isStoredByKubernetes } from "../../kubernetes/decode.ts";
import type { Colour } from "../row.ts";
import { plain, type Row, row, type Span, type Style } from "../row.ts";
import { escapeForTerminal, widthOf } from "../text.ts";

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

const TAB = "    ";

const shown = (line: ByteText): string => escapeForTerminal(line.replaceAll("\t", TAB));

/** The lines of a value as rows of a given width. */
export function valueRows(lines: readonly ByteText[], form: Form, width: number): Row[] {
  const coloured = COLOURED[form] ?? row;
  return lines.flatMap((line) => wrap(coloured(shown(line)), width));
}

const COLOURED: Readonly<Partial<Record<Form, (line: string) => Row>>> = {
  JSON: colouredJson,
  Kubernetes: colouredYaml,
};

const STYLES: Readonly<Record<DifferenceLine["mark"], Style>> = {
  "+": { color: "green" },
  "-": { color: "red" },
  " ": { dimColor: true },
  "@": { color: "cyan" },
};

/** The lines of a difference as rows of a given width, each with its mark. */
export function differenceRows(lines: readonly DifferenceLine[], width: number): Row[] {
  return lines.flatMap(({ mark, text }) =>
    wrap(row(shown(text)), width - 2).map((part) => row(`${mark} ${plain(part)}`, STYLES[mark])),
  );
}

/** The whole value as text, to copy; JSON as it is stored. */
export function valueText(value: Uint8Array, form: Form): ByteText {
  if (form === "hex") return storedLines(value, form).join("\n");
  const object = isStoredByKubernetes(value) ? decodeKubernetes(value) : undefined;
  return object === undefined ? decodeBytes(value) : yamlText(object);
}

function wrap(spans: Row, width: number): Row[] {
  const rows: Span[][] = [[]];
  let used = 0;
  for (const { text, ...style } of spans) {
    let part = "";
    for (const piece of used + widthOf(text) <= width ? [text] : text) {
      const own = widthOf(piece);
      if (used + own > width) {
        rows.at(-1)?.push({ text: part, ...style });
        rows.push([]);
        part = "";
        used = 0;
      }
      part += piece;
      used += own;
    }
    if (part !== "") rows.at(-1)?.push({ text: part, ...style });
  }
  return rows;
}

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
