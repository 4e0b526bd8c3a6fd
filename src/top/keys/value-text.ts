// SPDX-License-Identifier: Apache-2.0

import { type ByteText, decodeBytes } from "../../base/byte-text.ts";
import { yamlText } from "../../cli/print/yaml-text.ts";
import type { DifferenceLine } from "../../cli/values/value-difference.ts";
import { type Form, storedLines } from "../../cli/values/value-lines.ts";
import { decodeKubernetes, isStoredByKubernetes } from "../../kubernetes/decode.ts";
import { plain, type Row, row, type Span, type Style } from "../row.ts";
import { escapeForTerminal, widthOf } from "../text.ts";
import { colouredJson, colouredYaml } from "./value-colours.ts";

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
