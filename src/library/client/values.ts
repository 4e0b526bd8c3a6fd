// SPDX-License-Identifier: Apache-2.0

import { isUtf8 } from "node:buffer";
import { types } from "node:util";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { describe } from "./arguments.ts";

/** A key: a string, stored as UTF-8, or bytes. */
export type Key = string | Uint8Array;

/** A value: strings are stored as UTF-8, bytes unchanged, and everything else as JSON. */
export type Value = string | Uint8Array | number | boolean | object | null;

/** Not `instanceof`: under Jest, a `Buffer` belongs to another realm. */
export function isKey(value: unknown): value is Key {
  return typeof value === "string" || types.isUint8Array(value);
}

export function keyBytes(key: Key): Uint8Array {
  if (typeof key === "string") return Buffer.from(wellFormed(key));
  if (types.isUint8Array(key)) return key;
  throw new TypeError(`a key is text or bytes, not ${describe(key)}`);
}

/** Bytes are copied, so that a change after the call has no effect on a retry or a commit. */
export function valueBytes(value: Value): Uint8Array {
  if (typeof value === "string") return Buffer.from(wellFormed(value));
  if (types.isUint8Array(value)) return Buffer.from(value);
  if (value instanceof Entry) throw new TypeError("a value is not an entry: pass its `bytes`");
  const isLost = typeof value === "number" ? !Number.isFinite(value) : ArrayBuffer.isView(value);
  const json = isLost ? undefined : JSON.stringify(value);
  if (json === undefined) throw notStorable(value);
  if (json.includes("{}")) {
    JSON.stringify(value, (_name, part: unknown) => {
      if (OPAQUE.some((is) => is(part))) throw notStorable(part);
      return part;
    });
  }
  return Buffer.from(json);
}

/** JSON would silently store `{}` for these. */
const OPAQUE: readonly ((value: unknown) => boolean)[] = [
  types.isAnyArrayBuffer,
  types.isMap,
  types.isSet,
  types.isPromise,
  types.isRegExp,
  (value) => types.isNativeError(value) && Object.keys(value).length === 0,
];

function notStorable(value: unknown): TypeError {
  return new TypeError(`a value is text, bytes or JSON, not ${describe(value)}`);
}

function wellFormed(text: string): string {
  if (text.isWellFormed()) return text;
  throw new TypeError("the text has half a character; for any bytes, use a Uint8Array");
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
}

/** A key-value pair at the revision at which it was read. */
export class Entry {
  /** The key as UTF-8, without the namespace. */
  readonly key: string;
  /** The key as bytes, without the namespace. */
  readonly keyBytes: Uint8Array;
  /** The value as bytes. */
  readonly bytes: Uint8Array;
  /** The revision of the key's last modification (`mod_revision`). */
  readonly revision: number;
  /** The revision at which the key was created (`create_revision`). */
  readonly created: number;
  /** The number of writes to the key since it was created. */
  readonly version: number;
  /** The ID of the attached lease; `0n` for none. */
  readonly lease: bigint;

  /**
   * @param hidden length of the namespace before the key
   * @internal
   */
  constructor(pair: KeyValue, hidden: number) {
    this.keyBytes = pair.key.subarray(hidden);
    this.key = textOf(this.keyBytes);
    this.bytes = pair.value;
    this.revision = pair.modRevision;
    this.created = pair.createRevision;
    this.version = pair.version;
    this.lease = pair.lease;
  }

  /** The value as UTF-8. */
  get text(): string {
    return textOf(this.bytes);
  }

  /**
   * The value, parsed as JSON.
   * @throws {SyntaxError} if it is not JSON
   */
  json<T = unknown>(): T {
    try {
      return JSON.parse(this.text);
    } catch (cause) {
      throw new SyntaxError(`the value of ${JSON.stringify(this.key)} is no JSON`, { cause });
    }
  }

  /**
   * For `JSON.stringify`, with the lease ID as a decimal string. A key or value that is not UTF-8
   * is given as `keyBase64` or `base64` instead of `key` or `text`.
   */
  toJSON(): Record<string, unknown> {
    const { key, keyBytes, bytes, revision, created, version, lease } = this;
    const base64 = (binary: Uint8Array): string => Buffer.from(binary).toString("base64");
    return {
      ...(isUtf8(keyBytes) ? { key } : { keyBase64: base64(keyBytes) }),
      ...(isUtf8(bytes) ? { text: this.text } : { base64: base64(bytes) }),
      revision,
      created,
      version,
      lease: String(lease),
    };
  }

  /** @internal */
  [Symbol.for("nodejs.util.inspect.custom")](_depth: number, _options: object, inspect: Inspect) {
    const { key, text, revision } = this;
    return `${this.constructor.name} ${inspect({ key, text, revision })}`;
  }
}

type Inspect = (value: object) => string;
