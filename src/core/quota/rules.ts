// SPDX-License-Identifier: Apache-2.0

import { PatternSet } from "./pattern-set.ts";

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

const exemptSets = new WeakMap<QuotaRules, PatternSet>();

/** Infinite for a share if the store has no quota. */
export function bytesOf(limit: Limit, quotaBytes: number): number {
  return "bytes" in limit ? limit.bytes : Math.floor(limit.share * quotaBytes);
}

export function keepsReserve({ reserve, isEnforced }: QuotaRules): boolean {
  return isEnforced && reserve !== undefined;
}

export function isExempt(rules: QuotaRules, key: Uint8Array): boolean {
  const set = exemptSets.getOrInsertComputed(rules, () => new PatternSet(rules.exempt));
  return set.match(key) !== undefined;
}
