// SPDX-License-Identifier: Apache-2.0

import { type ByteText, decodeBytes } from "../../base/byte-text.ts";
import { isReadable } from "../../base/terminal-text.ts";
import { kubernetesLines, kubernetesObject, type Mask, type View } from "./kubernetes-view.ts";

/** The formats in which a value is shown. */
export type Form = "text" | "JSON" | "Kubernetes" | "hex";

export const HEX_BYTES = 16;
/** Deeper JSON is not indented further: its text would grow with the square of the depth. */
const DEPTH_MAX = 40;

/** The possible formats of a value, the most readable first. */
export function formsOf(value: Uint8Array): readonly Form[] {
  const first: Form[] = kubernetesObject(value) === undefined ? [] : ["Kubernetes"];
  const text = decodeBytes(value);
  if (!isReadable(text)) return first.length > 0 ? [...first, "hex"] : ["hex", "text"];
  return isJson(text) ? [...first, "JSON", "text", "hex"] : [...first, "text", "hex"];
}

/** The lines of a value in its most readable format. They are not yet safe for a terminal. */
export function readableLines(
  key: Uint8Array,
  value: Uint8Array,
  view: View,
  mask?: Mask,
): ByteText[] {
  return kubernetesLines(key, value, view, mask) ?? storedLines(value, formsOf(value)[0] ?? "text");
}

/** The lines of a value in a format that omits nothing. */
export function storedLines(value: Uint8Array, form: Form): ByteText[] {
  if (form === "hex") return hexLines(value);
  return textLines(form === "JSON" ? indentJson(decodeBytes(value)) : decodeBytes(value));
}

export function textLines(text: ByteText): ByteText[] {
  return text.replace(/\r?\n$/, "").split(/\r?\n/);
}

/** Whether a text is a JSON object or list. */
export function isJson(text: string): boolean {
  if (!/^\s*[[{]/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** @param offset of `value` in a larger one, a multiple of `HEX_BYTES` */
export function hexLines(value: Uint8Array, offset = 0): string[] {
  return Array.from({ length: Math.ceil(value.length / HEX_BYTES) }, (_, at) => {
    const bytes = [...value.subarray(at * HEX_BYTES, (at + 1) * HEX_BYTES)];
    const hex = bytes.map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
    const text = bytes.map((byte) =>
      byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : ".",
    );
    const place = (offset + at * HEX_BYTES).toString(16).padStart(6, "0");
    return `${place}  ${hex.padEnd(HEX_BYTES * 3)} ${text.join("")}`;
  });
}

/** Indents JSON without parsing its numbers, some of which JavaScript would change. */
export function indentJson(text: string): string {
  let out = "";
  let depth = 0;
  const tokens = jsonTokens(text);
  const line = (): string => `\n${"  ".repeat(Math.min(depth, DEPTH_MAX))}`;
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

/** A regular expression for a whole string would overflow its stack at some megabytes. */
function jsonTokens(text: string): string[] {
  const tokens: string[] = [];
  const start = /[[\]{},:"]|[^\s[\]{},:"]+/g;
  for (let found = start.exec(text); found !== null; found = start.exec(text)) {
    let end = start.lastIndex;
    if (found[0] === '"') {
      while (end < text.length && text[end] !== '"') end += text[end] === "\\" ? 2 : 1;
      start.lastIndex = ++end;
    }
    tokens.push(text.slice(found.index, end));
  }
  return tokens;
}
