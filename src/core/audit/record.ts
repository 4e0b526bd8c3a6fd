// SPDX-License-Identifier: Apache-2.0

import { decodeBytes, escapeInvalidBytes } from "../../base/byte-text.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { behind, prefixEnd } from "../../base/prefix-end.ts";

export const OPERATIONS = [
  "put",
  "delete",
  "get",
  "watch",
  "txn",
  "compact",
  "lease.grant",
  "lease.revoke",
  "lease.expire",
  "lease.keep-alive",
  "login",
  "auth.enable",
  "auth.disable",
  "user.add",
  "user.delete",
  "user.passwd",
  "user.grant-role",
  "user.revoke-role",
  "role.add",
  "role.delete",
  "role.grant-permission",
  "role.revoke-permission",
  "member.add",
  "member.remove",
  "member.update",
  "member.promote",
  "snapshot",
  "defrag",
  "alarm",
  "move-leader",
  "downgrade",
  "call",
  "audit.start",
  "audit.stop",
  "audit.dropped",
] as const;
export type Operation = (typeof OPERATIONS)[number];

export const RESULTS = ["ok", "denied", "failed", "unknown"] as const;
export type Result = (typeof RESULTS)[number];

/** Longer keys and names are shortened, so that a client cannot fill the buffer with one request. */
const KEY_BYTES_MAX = 1024;
const TEXT_LENGTH_MAX = 1024;

/** As in requests: an empty end means one key, a zero byte no end. */
export interface Keys {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
}

const PLAIN = /^[ !#-[\]-~]*$/;
/** JSON permits these, but terminals and line splitters act on them. */
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

const escaped = (character: string): string =>
  character.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);

export function escapeInvisible(json: string): string {
  return json.replace(INVISIBLE, escaped);
}

/** A member of a JSON object, with the comma before it. */
export function textField(name: string, whole: string): string {
  const text = whole.length > TEXT_LENGTH_MAX ? `${whole.slice(0, TEXT_LENGTH_MAX)}...` : whole;
  if (PLAIN.test(text)) return `,"${name}":"${text}"`;
  return `,"${name}":${escapeInvisible(JSON.stringify(escapeInvalidBytes(text).toWellFormed()))}`;
}

/** The ID of a lease or a member, in hexadecimal as the commands print it. */
export function idField(name: string, id: bigint, digits = 1): string {
  return `,"${name}":"${BigInt.asUintN(64, id).toString(16).padStart(digits, "0")}"`;
}

function bytesField(name: string, bytes: Uint8Array): string {
  const buffer = Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const ascii = buffer.toString("latin1");
  if (PLAIN.test(ascii)) return `,"${name}":"${ascii}"`;
  const text = decodeBytes(bytes);
  if (text.isWellFormed()) return textField(name, text);
  return `,"${name}_base64":"${buffer.toString("base64")}"`;
}

/** The fields of a range. One with long keys is widened to a range with shorter ones. */
export function keyFields({ key, rangeEnd = EMPTY_BYTES }: Keys, isInexact = false): string {
  if (key.length > KEY_BYTES_MAX || rangeEnd.length > KEY_BYTES_MAX) {
    const last = rangeEnd.length === 0 ? key : rangeEnd;
    const end = last.length > KEY_BYTES_MAX ? prefixEnd(last.subarray(0, KEY_BYTES_MAX)) : last;
    return keyFields({ key: key.subarray(0, KEY_BYTES_MAX), rangeEnd: end }, true);
  }
  const end = rangeEnd.length === 0 ? "" : bytesField("range_end", rangeEnd);
  return `${bytesField("key", key)}${end}${isInexact ? ',"inexact":true' : ""}`;
}

const isOpen = (end: Uint8Array): boolean => end.length === 1 && end[0] === 0;

function endsAfter({ key, rangeEnd = EMPTY_BYTES }: Keys, other: Uint8Array): boolean {
  if (rangeEnd.length === 0) return Buffer.compare(key, other) >= 0;
  return isOpen(rangeEnd) || Buffer.compare(rangeEnd, other) > 0;
}

/** Whether a key can be in both ranges. */
export function overlap(a: Keys, b: Keys): boolean {
  const first = Buffer.compare(a.key, b.key) > 0 ? a.key : b.key;
  return endsAfter(a, first) && endsAfter(b, first);
}

/** The least range that contains both. */
export function span(a: Keys, b: Keys): Keys {
  const endOf = ({ key, rangeEnd }: Keys) => (rangeEnd?.length ? rangeEnd : behind(key));
  const [x, y] = [endOf(a), endOf(b)];
  return {
    key: Buffer.compare(a.key, b.key) < 0 ? a.key : b.key,
    rangeEnd: isOpen(x) || (!isOpen(y) && Buffer.compare(x, y) > 0) ? x : y,
  };
}

/** A line that was read back. */
export interface AuditRecord {
  readonly unixMs: number;
  readonly op: string;
  readonly keys: Keys | undefined;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** Undefined if the line is no record. */
export function parseRecord(line: string): AuditRecord | undefined {
  let fields: Record<string, unknown>;
  try {
    fields = Object(JSON.parse(line));
  } catch {
    return undefined;
  }
  const { time, op } = fields;
  const unixMs = typeof time === "string" ? Date.parse(time) : Number.NaN;
  if (Number.isNaN(unixMs) || typeof op !== "string") return undefined;
  const bytes = (name: string): Uint8Array | undefined => {
    const [text, base64] = [fields[name], fields[`${name}_base64`]];
    if (typeof text === "string") return Buffer.from(text);
    return typeof base64 === "string" ? Buffer.from(base64, "base64") : undefined;
  };
  const key = bytes("key");
  return { unixMs, op, keys: key && { key, rangeEnd: bytes("range_end") ?? EMPTY_BYTES }, fields };
}
