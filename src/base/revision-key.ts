// SPDX-License-Identifier: Apache-2.0
//
// A revision as the key of a row, in etcd's encoding. The live store and etcd's database both use it.

import { fromHalves } from "./halves.ts";

const TWO_32 = 0x1_0000_0000;
const SEPARATOR = 0x5f;
const TOMBSTONE_MARK = 0x74;
/** The upper half of 2^53 − 1, the largest exact number, which counting never reaches. */
const HIGH_MAX = 0x1f_ffff;

/** Length of a revision as a key: main, `_`, sub; a tombstone has one byte more. */
export const REVISION_BYTES = 17;
export const TOMBSTONE_BYTES = 18;

/**
 * Writes a revision's key at the start of `into`, which has `TOMBSTONE_BYTES`; returns its size.
 */
export function writeRevision(
  into: Uint8Array,
  main: number,
  sub: number,
  tombstone: boolean,
): number {
  writeBigEndian(into, 0, main);
  into[8] = SEPARATOR;
  writeBigEndian(into, 9, sub);
  if (!tombstone) return REVISION_BYTES;
  into[17] = TOMBSTONE_MARK;
  return TOMBSTONE_BYTES;
}

export function encodeRevision(main: number, sub: number, tombstone = false): Uint8Array {
  const bytes = new Uint8Array(tombstone ? TOMBSTONE_BYTES : REVISION_BYTES);
  writeRevision(bytes, main, sub, tombstone);
  return bytes;
}

export function mainOf(buffer: Uint8Array, start: number): number {
  return readBigEndian(buffer, start);
}

export function subOf(buffer: Uint8Array, start: number): number {
  return readBigEndian(buffer, start + 9);
}

export function isTombstone(start: number, end: number): boolean {
  return end - start === TOMBSTONE_BYTES;
}

/** A row's position in the key space: the request's number, the change in it, tombstone or not. */
export interface RowRevision {
  main: number;
  sub: number;
  isTombstone: boolean;
}

/** Reads bytes [start, end) as a revision key into `into`; false if they are not one. */
export function readRevisionKey(
  bytes: Uint8Array,
  start: number,
  end: number,
  into: RowRevision,
): boolean {
  const length = end - start;
  if (length !== REVISION_BYTES && length !== TOMBSTONE_BYTES) return false;
  if (bytes[start + 8] !== SEPARATOR) return false;
  if (length === TOMBSTONE_BYTES && bytes[start + 17] !== TOMBSTONE_MARK) return false;
  if (word(bytes, start) > HIGH_MAX || word(bytes, start + 9) > HIGH_MAX) return false;
  into.main = mainOf(bytes, start);
  into.sub = subOf(bytes, start);
  into.isTombstone = length === TOMBSTONE_BYTES;
  return true;
}

function writeBigEndian(into: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / TWO_32);
  const low = value >>> 0;
  into[at] = high >>> 24;
  into[at + 1] = high >>> 16;
  into[at + 2] = high >>> 8;
  into[at + 3] = high;
  into[at + 4] = low >>> 24;
  into[at + 5] = low >>> 16;
  into[at + 6] = low >>> 8;
  into[at + 7] = low;
}

function readBigEndian(buffer: Uint8Array, at: number): number {
  return fromHalves(word(buffer, at), word(buffer, at + 4));
}

function word(buffer: Uint8Array, at: number): number {
  const high = ((buffer[at] as number) << 8) | (buffer[at + 1] as number);
  const low = ((buffer[at + 2] as number) << 8) | (buffer[at + 3] as number);
  return ((high << 16) | low) >>> 0;
}

/** Whether the bytes have the form of a key of the table `key`. */
export function isRevisionKey(key: Uint8Array): boolean {
  return readRevisionKey(key, 0, key.length, { main: 0, sub: 0, isTombstone: false });
}

/** What a restore skips if it cannot use the clock: more than a cluster writes between a backup and its end. */
export const REVISIONS_AHEAD = 1_000_000_000;

/**
 * More than a cluster writes on average. Revisions then stay below 10^14 until 2051, which clients in Lua
 * print exactly, and are safe integers for 2,800 years.
 */
const REVISIONS_PER_MS = 100;
const REVISION_EPOCH_MS = Date.UTC(2020, 0);
/** No cluster gets this far by its writes, or by bumps of `REVISIONS_AHEAD`. */
export const CLOCK_REVISION_MIN = 1000 * REVISIONS_AHEAD;
/** A clock beyond this is wrong, and must leave room for writes. */
const CLOCK_REVISION_MAX = 2 ** 52;

/**
 * The revision with which a restored cluster begins. No cluster overtakes the clock, so this exceeds the
 * revisions of every earlier restore, also of one that has left no trace.
 * @param seen the highest revision that clients are known to have seen, which exceeds only a wrong clock
 */
export function revisionAfterRestore(seen: number, unixMs: number): number {
  const byClock = Math.floor(unixMs - REVISION_EPOCH_MS) * REVISIONS_PER_MS;
  return seen < byClock && byClock < CLOCK_REVISION_MAX ? byClock : seen + REVISIONS_AHEAD;
}

/** About when a cluster with this revision was restored; undefined unless that restore followed the clock. */
export function restoredAtMs(revision: number): number | undefined {
  if (revision < CLOCK_REVISION_MIN) return undefined;
  return REVISION_EPOCH_MS + revision / REVISIONS_PER_MS;
}
