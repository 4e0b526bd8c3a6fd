// SPDX-License-Identifier: Apache-2.0

/** etcd's default for `--quota-backend-bytes`. */
export const QUOTA_BYTES_DEFAULT = 2 * 1024 * 1024 * 1024;

/** A size, or a share of the store's quota from 0 to 1. */
export type Limit = { readonly bytes: number } | { readonly share: number };

export interface PrefixRule {
  /** As it was written. */
  readonly text: string;
  /** A key prefix in which `*` stands for any bytes but `/`. With a `*`, it ends in `/`. */
  readonly pattern: string;
  /** Undefined: later rules do not limit these keys. */
  readonly limit: Limit | undefined;
}

/** Patterns and prefixes have one character for each byte. */
export interface QuotaRules {
  readonly reserve: Limit | undefined;
  /** The first one that matches a key applies. */
  readonly prefixes: readonly PrefixRule[];
  readonly exempt: readonly string[];
  /** False: writes over a limit are counted and logged, but proposed. */
  readonly isEnforced: boolean;
}

const SLASH = 0x2f;
const STAR = 0x2a;

/** Infinite for a share if the store has no quota. */
export function bytesOf(limit: Limit, quotaBytes: number): number {
  return "bytes" in limit ? limit.bytes : Math.floor(limit.share * quotaBytes);
}

export function keepsReserve({ reserve, isEnforced }: QuotaRules): boolean {
  return isEnforced && reserve !== undefined;
}

/** The length of the prefix of `key` that matches the pattern; -1 if none does. */
export function matchedLength(pattern: string, key: Uint8Array): number {
  let [patternAt, keyAt] = [0, 0];
  // The last star of the current segment, and the first byte of the key that it does not cover.
  let [starAt, starEnd] = [-1, 0];
  while (patternAt < pattern.length) {
    const wanted = pattern.charCodeAt(patternAt);
    if (wanted === STAR) {
      starAt = patternAt++;
      starEnd = keyAt;
    } else if (wanted === key[keyAt]) {
      if (wanted === SLASH) starAt = -1;
      patternAt++;
      keyAt++;
    } else if (starAt >= 0 && starEnd < key.length && key[starEnd] !== SLASH) {
      patternAt = starAt + 1;
      keyAt = ++starEnd;
    } else return -1;
  }
  return keyAt;
}

export function isExempt({ exempt }: QuotaRules, key: Uint8Array): boolean {
  return exempt.some((prefix) => matchedLength(prefix, key) >= 0);
}
