// SPDX-License-Identifier: Apache-2.0
//
// Bytes in a ring, a socket buffer or an LMDB page are valid only during one call. In production
// they stay intact until the memory happens to be reused, so code that keeps them fails rarely.
// With ETCDX_POISON_BORROWED=1, which the test suites set, the receiver gets a copy that is
// overwritten when the call returns, and such code fails every time.

import { copyBytes } from "./bytes.ts";

export const POISONS_BORROWED: boolean = process.env["ETCDX_POISON_BORROWED"] === "1";

const POISON = 0xdb;

/** The bytes to pass to a receiver that must not keep them; `reclaim` them when it returns. */
export function lend(bytes: Uint8Array): Uint8Array {
  return POISONS_BORROWED ? copyBytes(bytes) : bytes;
}

/** Ends the validity of bytes that came from `lend`, or whose memory is about to be reused. */
export function reclaim(bytes: Uint8Array): void {
  if (POISONS_BORROWED) bytes.fill(POISON);
}
