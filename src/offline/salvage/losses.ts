// SPDX-License-Identifier: Apache-2.0

import { goQuoteBytes } from "../../base/go-quote.ts";

/** Keys with `from` <= key < `to`; a missing bound does not limit them. */
export interface KeySpan {
  readonly from: Uint8Array | undefined;
  readonly to: Uint8Array | undefined;
}

/** How a salvaged state may differ from the member's. All keys that this does not cover are right. */
export interface Losses {
  /** They existed, and are absent now. */
  readonly keys: { readonly key: Uint8Array; readonly revision: number }[];
  /** Each may have an older value, may have been deleted, or may be missing. */
  readonly doubtful: KeySpan[];
  /** Changes of unknown keys. Without `last`, up to the end of the store. */
  readonly revisions: { readonly first: number; readonly last: number | undefined }[];
  /** Everything else, as sentences. */
  readonly notes: string[];
}

export function onlyKey(key: Uint8Array): KeySpan {
  return { from: Uint8Array.from(key), to: Uint8Array.from([...key, 0]) };
}

export function isLossless({ keys, doubtful, revisions, notes }: Losses): boolean {
  return keys.length + doubtful.length + revisions.length + notes.length === 0;
}

/** One line for each loss. */
export function lossLines({ keys, doubtful, revisions, notes }: Losses): string[] {
  return [
    ...keys.map(({ key, revision }) => `lost: key ${goQuoteBytes(key)} of revision ${revision}`),
    ...new Set(doubtful.map((span) => `possibly outdated, deleted or missing: ${spanText(span)}`)),
    ...revisions.map(({ first, last }) =>
      last === undefined
        ? `lost: changes of unknown keys from revision ${first} on; any key may be outdated, deleted or missing`
        : `lost: changes of unknown keys in revisions ${first} to ${last}; any key that has not ` +
          "changed since may be outdated, deleted or missing",
    ),
    ...notes,
  ];
}

function spanText({ from, to }: KeySpan): string {
  if (from && to?.length === from.length + 1 && Buffer.compare(to, Buffer.from([...from, 0])) === 0)
    return `key ${goQuoteBytes(from)}`;
  if (from === undefined && to === undefined) return "all keys";
  return `keys${from ? ` from ${goQuoteBytes(from)}` : ""}${to ? ` before ${goQuoteBytes(to)}` : ""}`;
}
