// SPDX-License-Identifier: Apache-2.0

import { prefixEnd, ZERO_BYTE } from "../../base/prefix-end.ts";
import { anything, checkObject, type Rules } from "./arguments.ts";
import { type Key, keyBytes } from "./values.ts";

/** A key range: the keys that match all given bounds; all keys if there is none. */
export interface Range {
  /** Keys that start with this prefix. */
  readonly prefix?: Key | undefined;
  /** The start of the range, inclusive. */
  readonly from?: Key | undefined;
  /** The end of the range, exclusive. */
  readonly to?: Key | undefined;
}

export const RANGE: Rules = { prefix: anything, from: anything, to: anything };

/** As the protocol has it: an end of one zero byte means that there is none. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

const NOTHING: KeyRange = { key: Uint8Array.of(1), rangeEnd: Uint8Array.of(1) };

/**
 * The keys of a range within a namespace.
 * @throws {TypeError}
 */
export function keyRange(range: Range, namespace: Uint8Array, rules = RANGE): KeyRange {
  const { prefix = "", from = "", to } = checkObject("the range", range, rules);
  const begin = Buffer.concat([namespace, keyBytes(prefix)]);
  const least = later(begin, Buffer.concat([namespace, keyBytes(from)]));
  const key = least.length === 0 ? ZERO_BYTE : least;
  const ends = [
    prefixEnd(begin),
    to === undefined ? ZERO_BYTE : Buffer.concat([namespace, keyBytes(to)]),
  ];
  const [end = ZERO_BYTE] = ends.filter((each) => each !== ZERO_BYTE).sort(Buffer.compare);
  if (end !== ZERO_BYTE && Buffer.compare(end, key) <= 0) return NOTHING;
  return { key, rangeEnd: end };
}

function later(one: Uint8Array, other: Uint8Array): Uint8Array {
  return Buffer.compare(one, other) > 0 ? one : other;
}

/**
 * `checkNamed` for a delete. An empty prefix is more often an unset setting than a wish to delete every key.
 * @throws {TypeError}
 */
export function checkDeleted(range: Range): void {
  checkNamed(range);
  const { prefix, from, to } = range;
  if (prefix?.length === 0 && from === undefined && to === undefined)
    throw new TypeError('the prefix is empty; to delete every key, pass { from: "" }');
}

/**
 * Refuses a range that may be wider than it was meant to be, where that would be dangerous: neither
 * `{ prefix: settings.typo }` nor `{ from, to: settings.typo }` may delete keys, or allow their use.
 * @throws {TypeError}
 */
export function checkNamed(range: Range): void {
  checkObject("the range", range, RANGE);
  const bounds = (["prefix", "from", "to"] as const).filter((bound) => bound in range);
  if (bounds.every((bound) => range[bound] === undefined)) {
    throw new TypeError('name a prefix, or `from` and `to`; { from: "" } means every key');
  }
  const open = bounds.find((bound) => range[bound] === undefined);
  if (open !== undefined) {
    throw new TypeError(`\`${open}\` is undefined; omit it if the range has no such bound`);
  }
}
