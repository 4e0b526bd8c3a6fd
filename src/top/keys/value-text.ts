// SPDX-License-Identifier: Apache-2.0

import { type ByteText, decodeBytes } from "../../base/byte-text.ts";
import { decodeKubernetes, isStoredByKubernetes } from "../../cli/kubernetes/decode.ts";
import { yamlText } from "../../cli/print/yaml-text.ts";
import { type Row, row, type Span } from "../row.ts";
import { escapeForTerminal, isReadable, widthOf } from "../text.ts";
import { colouredJson, colouredYaml } from "./value-colours.ts";

/** The formats in which a value is shown. */
export type Form = "text" | "JSON" | "Kubernetes" | "hex";

const HEX_BYTES = 16;
const TAB = "    ";

/** The possible formats of a value, the most readable first. */
export function formsOf(value: Uint8Array): readonly Form[] {
  if (isStoredByKubernetes(value)) return ["Kubernetes", "hex"];
  const text = decodeBytes(value);
  if (!isReadable(text)) return ["hex", "text"];
  return isJson(text) ? ["JSON", "text", "hex"] : ["text", "hex"];
}

function isJson(text: string): boolean {
  if (!/^\s*[[{]/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** The value as rows of a given width. */
export function valueRows(value: Uint8Array, form: Form, width: number): Row[] {
  const text = form === "JSON" ? indentJson(decodeBytes(value)) : valueText(value, form);
  const lines = text.replace(/\r?\n$/, "").split(/\r?\n/);
  const coloured = COLOURED[form] ?? row;
  return lines.flatMap((line) =>
    wrap(coloured(escapeForTerminal(line.replaceAll("\t", TAB))), width),
  );
}

const COLOURED: Readonly<Partial<Record<Form, (line: string) => Row>>> = {
  JSON: colouredJson,
  Kubernetes: colouredYaml,
};

/** The value as text; JSON as it is stored. */
export function valueText(value: Uint8Array, form: Form): ByteText {
  if (form === "hex") return hexLines(value).join("\n");
  // Unlike JSON, YAML shows texts of several lines as such.
  const object = form === "Kubernetes" ? decodeKubernetes(value) : undefined;
  return object === undefined ? decodeBytes(value) : yamlText(object);
}

function hexLines(value: Uint8Array): string[] {
  return Array.from({ length: Math.ceil(value.length / HEX_BYTES) }, (_, at) => {
    const bytes = [...value.subarray(at * HEX_BYTES, (at + 1) * HEX_BYTES)];
    const hex = bytes.map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
    const text = bytes.map((byte) =>
      byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : ".",
    );
    const place = (at * HEX_BYTES).toString(16).padStart(6, "0");
    return `${place}  ${hex.padEnd(HEX_BYTES * 3)} ${text.join("")}`;
  });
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

/** Indents JSON without parsing its numbers, some of which JavaScript would change. */
export function indentJson(text: string): string {
  let out = "";
  let depth = 0;
  const tokens = text.match(/"(?:[^"\\]|\\.)*"|[[\]{},:]|[^\s[\]{},:"]+/g) ?? [];
  const line = (): string => `\n${"  ".repeat(depth)}`;
  for (const [at, token] of tokens.entries()) {
    const next = tokens[at + 1] ?? "";
    if (token === "{" || token === "[") {
      depth++;
      out += token + (next === "}" || next === "]" ? "" : line());
    } else if (token === "}" || token === "]") {
      depth--;
      const before = tokens[at - 1];
      out += (before === "{" || before === "[" ? "" : line()) + token;
    } else if (token === ",") out += token + line();
    else out += token === ":" ? ": " : token;
  }
  return out;
}
