// SPDX-License-Identifier: Apache-2.0

import { type ByteText, encodeText } from "./byte-text.ts";
import { behind, prefixEnd, ZERO_BYTE } from "./prefix-end.ts";

export { behind, prefixEnd };

/** A key or a half-open range of keys; an end of one zero byte means no end. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
}

/** All keys that begin with the text; every key for an empty one. */
export function prefixRange(text: ByteText): KeyRange {
  const key = encodeText(text);
  return key.length === 0
    ? { key: ZERO_BYTE, rangeEnd: ZERO_BYTE }
    : { key, rangeEnd: prefixEnd(key) };
}

/** All keys from the text on. */
export function fromKeyRange(text: ByteText): KeyRange {
  const key = encodeText(text);
  return { key: key.length === 0 ? ZERO_BYTE : key, rangeEnd: ZERO_BYTE };
}

/** A range with its end written out: undefined means no end. */
export function spanOf({ key, rangeEnd }: KeyRange) {
  if (rangeEnd === undefined || rangeEnd.length === 0) return { key, end: behind(key) };
  return { key, end: rangeEnd.length === 1 && rangeEnd[0] === 0 ? undefined : rangeEnd };
}
