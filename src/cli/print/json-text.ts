// SPDX-License-Identifier: Apache-2.0

const escapes: Readonly<Record<string, string>> = {
  "<": "\\u003c",
  ">": "\\u003e",
  "&": "\\u0026",
  "\u2028": "\\u2028",
  "\u2029": "\\u2029",
};

/** A JSON string as encoded by Go, with HTML characters escaped. */
export function jsonString(text: string): string {
  return JSON.stringify(text.toWellFormed()).replace(
    /[<>&\u2028\u2029]/g,
    (character) => escapes[character] ?? character,
  );
}

/** A field of an object, without its comma; empty if it is left out. */
export type JsonMember = string | undefined;

/** An object of the non-empty fields. */
export function jsonObject(members: readonly JsonMember[]): string {
  return `{${members.filter((member) => member !== undefined).join(",")}}`;
}

/** `"key":number`, left out for zero. */
export function jsonNumber(key: string, value: number | bigint): JsonMember {
  return value === 0 || value === 0n ? undefined : `"${key}":${value}`;
}

/** `"key":true`, left out for false. */
export function jsonTrue(key: string, value: boolean): JsonMember {
  return value ? `"${key}":true` : undefined;
}

/** `"key":"text"`, left out when empty. */
export function jsonText(key: string, value: string): JsonMember {
  return value === "" ? undefined : `"${key}":${jsonString(value)}`;
}

/** `"key":"base64"`, left out when empty. */
export function jsonBytes(key: string, value: Uint8Array): JsonMember {
  if (value.length === 0) return undefined;
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  return `"${key}":"${bytes.toString("base64")}"`;
}

/** `"key":[...]`, left out when empty. */
export function jsonList(key: string, items: readonly string[]): JsonMember {
  return items.length === 0 ? undefined : `"${key}":[${items.join(",")}]`;
}

type Parts = string | readonly string[];

/** Like `jsonObject`, but in parts, since the whole may exceed the maximum string length. */
export function objectParts(members: readonly (Parts | undefined)[]): string[] {
  return ["{", ...separated(members.filter((member) => member !== undefined)), "}"];
}

/** Like `jsonList`, but in parts. */
export function listParts(key: string, items: readonly Parts[]): string[] | undefined {
  return items.length === 0 ? undefined : [`"${key}":[`, ...separated(items), "]"];
}

function separated(items: readonly Parts[]): string[] {
  return items.flatMap((item, at) => (at === 0 ? item : [",", item].flat()));
}
