// SPDX-License-Identifier: Apache-2.0

import { prefixEnd, ZERO_BYTE } from "../../base/prefix-end.ts";
import { anything, checkObject, type Misleads, type Rules, standsFor } from "./arguments.ts";
import { asksFor } from "./options.ts";
import { isKey, type Key, keyBytes } from "./values.ts";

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

const namesBound = standsFor({
  prefix: ["key", "startsWith"],
  from: ["start", "begin", "after", "since", "gt", "gte", "min"],
  to: ["end", "rangeEnd", "range_end", "until", "before", "lt", "lte", "max"],
  "": ["revision", "rev", "offset", "reverse", "sort", "order", "sortOrder", "sortTarget"],
});

const narrows = asksFor(["namespace", "filter"]);

/** In a range with an open end, any other key may be meant as that bound. */
const misleadsRange: Misleads = (property, range) => {
  const { prefix, from, to } = range;
  const isOpen = prefix === undefined && (from === undefined || to === undefined);
  return (
    namesBound(property, range) || narrows(property, range) || (isOpen && isKey(range[property]))
  );
};

/**
 * The known properties of a range.
 * @throws {TypeError}
 */
export function checkRange<T extends Range>(range: T, rules = RANGE, misleads?: Misleads): T {
  const either: Misleads = (property, object) =>
    misleadsRange(property, object) || misleads?.(property, object) === true;
  return checkObject("the range", range, rules, either);
}

/** For a call that returns or changes all keys of its range. */
export const namesLimit: Misleads = asksFor(["limit"]);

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
  const { prefix = "", from = "", to } = checkRange(range, rules);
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
 * Refuses a range that names no keys, where that would be dangerous: `{ prefix: settings.typo }` must
 * not delete all keys, nor allow their use.
 * @throws {TypeError}
 */
export function checkNamed(range: Range): void {
  const { prefix, from, to } = checkRange(range, RANGE, asksFor(["limit", "condition"])) ?? {};
  if (prefix !== undefined || from !== undefined || to !== undefined) return;
  throw new TypeError('name a prefix, or `from` and `to`; { prefix: "" } means every key');
}
