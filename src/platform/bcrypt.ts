// SPDX-License-Identifier: Apache-2.0

import { hashSync, verifySync } from "@node-rs/bcrypt";

/** Go's bcrypt accepts no longer passwords, and neither do we: further bytes would be ignored. */
export const PASSWORD_BYTES_MAX = 72;

/**
 * The hash as stored by etcd. Undefined for a password that is too long. Takes 50 ms with the
 * default cost.
 */
export function hashPassword(password: string, cost: number): Uint8Array | undefined {
  if (Buffer.byteLength(password) > PASSWORD_BYTES_MAX) return undefined;
  // The library uses the identifier of a later version of the same algorithm.
  return Buffer.from(hashSync(password, cost).replace(/^\$2[a-z]\$/, "$$2a$$"));
}

/** Whether a stored hash matches the password; false for an invalid hash. */
export function isPassword(password: string, hash: Uint8Array): boolean {
  try {
    return verifySync(password, Buffer.from(hash));
  } catch {
    return false;
  }
}
