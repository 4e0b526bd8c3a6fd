// SPDX-License-Identifier: Apache-2.0

import { decodeBytes } from "../../base/byte-text.ts";
import { parseExactJson } from "../../base/exact-json.ts";
import { isReadable } from "../../base/terminal-text.ts";

/** Fields of etcd's JSON that contain bytes in base64. */
const BYTES: ReadonlySet<string> = new Set(["key", "value", "range_end", "keys"]);

/** The replacement for the bytes of a field. */
export type Spell = (bytes: Uint8Array, name: string) => unknown;

/** An answer as data, from its JSON. Numbers stay exact. */
export function answerTree(json: string, spell: Spell): unknown {
  return spelled(parseExactJson(json), "", spell);
}

function spelled(value: unknown, name: string, spell: Spell): unknown {
  if (typeof value === "string") {
    return BYTES.has(name) ? spell(Buffer.from(value, "base64"), name) : value;
  }
  if (Array.isArray(value)) return value.map((item) => spelled(item, name, spell));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, member]) => [key, spelled(member, key, spell)]),
  );
}

/** The bytes as text, or unchanged if they are not printable. */
export function textOrBytes(bytes: Uint8Array): string | Uint8Array {
  const text = decodeBytes(bytes);
  return isReadable(text) ? text : bytes;
}
