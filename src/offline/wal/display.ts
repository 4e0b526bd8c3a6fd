// SPDX-License-Identifier: Apache-2.0
//
// Decoded messages as text and as JSON. Both omit unset fields; text truncates long values, JSON
// has all bytes, in base64 like etcdctl.

import { encodeText, escapeInvalidBytes } from "../../base/byte-text.ts";
import { goQuoteBytes } from "../../base/go-quote.ts";

/** A value for output; an object's fields in their order. */
export type DisplayValue =
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | readonly DisplayValue[]
  | { readonly [field: string]: DisplayValue };

type DisplayFields = { readonly [field: string]: DisplayValue };

const MASK = "***";
/** Values under these names must not appear in any output. */
const SECRETS: ReadonlySet<string> = new Set(["password", "hashedPassword", "simpleToken"]);
/** Bytes of a key or value shown in a line of text. */
const TEXT_BYTES_MAX = 128;

const ENUMS: Readonly<Record<string, readonly string[]>> = {
  "Compare.result": ["EQUAL", "GREATER", "LESS", "NOT_EQUAL"],
  "Compare.target": ["VERSION", "CREATE", "MOD", "VALUE", "LEASE"],
  sortOrder: ["NONE", "ASCEND", "DESCEND"],
  sortTarget: ["KEY", "VERSION", "CREATE", "MOD", "VALUE"],
  action: ["GET", "ACTIVATE", "DEACTIVATE"],
  alarm: ["NONE", "NOSPACE", "CORRUPT"],
  permType: ["READ", "WRITE", "READWRITE"],
};

/** The set fields of a generated message, with secrets masked. */
export function displayFields(message: object): DisplayFields {
  const isCompare = "target" in message && "result" in message;
  const isUnset = isCompare ? isUnsetInCompare : isEmpty;
  const displayed: Record<string, DisplayValue> = {};
  for (const [field, value] of Object.entries(message)) {
    const names = ENUMS[field] ?? (isCompare ? ENUMS[`Compare.${field}`] : undefined);
    if (names === undefined && isUnset(value, field)) continue;
    const found = displayField(field, value, names);
    if (found !== undefined) displayed[field] = found;
  }
  return displayed;
}

function displayField(
  field: string,
  value: unknown,
  names: readonly string[] | undefined,
): DisplayValue | undefined {
  if (names !== undefined && typeof value === "number") {
    // The zero value of a comparison, an alarm or a permission has a meaning, that of an order has
    // none.
    return value === 0 && field.startsWith("sort") ? undefined : (names[value] ?? value);
  }
  if (SECRETS.has(field)) return MASK;
  const displayed = displayValue(value);
  return displayed !== undefined && displayJson(displayed) === "{}" ? undefined : displayed;
}

/** The compared value may well be 0 or empty. */
function isUnsetInCompare(value: unknown, field: string): boolean {
  return field === "rangeEnd" ? isEmpty(value) : value === undefined;
}

function isEmpty(value: unknown): boolean {
  if (value === undefined || value === null || value === false) return true;
  if (value === 0 || value === 0n || value === "") return true;
  return (Array.isArray(value) || value instanceof Uint8Array) && value.length === 0;
}

function displayValue(value: unknown): DisplayValue | undefined {
  if (value instanceof Uint8Array || typeof value === "string") return value;
  if (typeof value === "number" || typeof value === "bigint") return value;
  if (typeof value === "boolean") return value;
  if (Array.isArray(value)) return value.flatMap((item) => displayValue(item) ?? []);
  if (typeof value === "object" && value !== null) return displayFields(value);
  return undefined;
}

export function displayJson(value: DisplayValue): string {
  if (typeof value === "bigint") return String(value);
  if (value instanceof Uint8Array) return `"${Buffer.from(value).toString("base64")}"`;
  if (typeof value === "string") return JSON.stringify(escapeInvalidBytes(value));
  if (typeof value !== "object") return JSON.stringify(value);
  if (isList(value)) return `[${value.map(displayJson).join(",")}]`;
  const fields = Object.entries(value);
  return `{${fields.map(([name, item]) => `${JSON.stringify(name)}:${displayJson(item)}`).join(",")}}`;
}

/** `name=value` pairs separated by blanks. */
export function displayText(object: DisplayFields): string {
  return Object.entries(object)
    .map(([name, value]) => `${name}=${valueText(value)}`)
    .join(" ");
}

function valueText(value: DisplayValue): string {
  if (typeof value === "bigint") return BigInt.asUintN(64, value).toString(16);
  if (value instanceof Uint8Array) return bytesText(value);
  if (typeof value === "string") return bareOrQuoted(value);
  if (typeof value !== "object") return String(value);
  if (isList(value)) return `[${value.map(valueText).join(" ")}]`;
  return `{${displayText(value)}}`;
}

function isList(value: readonly DisplayValue[] | DisplayFields): value is readonly DisplayValue[] {
  return Array.isArray(value);
}

function bytesText(bytes: Uint8Array): string {
  if (bytes.length <= TEXT_BYTES_MAX) return goQuoteBytes(bytes);
  const head = goQuoteBytes(bytes.subarray(0, TEXT_BYTES_MAX));
  return `${head}...(${bytes.length} bytes)`;
}

/** Names, the mask and JSON are not quoted; everything ambiguous is. */
function bareOrQuoted(text: string): string {
  return /^(?:[\w.*-]+|\{[!-~]*\})$/.test(text) ? text : bytesText(encodeText(text));
}
