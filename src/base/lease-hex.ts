// SPDX-License-Identifier: Apache-2.0

/** A lease ID in hexadecimal like Go's `%016x`: the sign is one of the 16 characters. */
export function leaseHex(id: bigint): string {
  const sign = id < 0n ? "-" : "";
  const digits = (id < 0n ? -id : id).toString(16);
  return sign + digits.padStart(16 - sign.length, "0");
}
