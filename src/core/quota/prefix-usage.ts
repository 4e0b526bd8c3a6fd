// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../base/binary-string.ts";
import { isExempt, type Limit, matchedLength, type QuotaRules } from "./rules.ts";

/** Beyond this many prefixes, the smaller half is forgotten. */
export const PREFIXES_MAX = 10_000;
/** Prefixes that differ only after this many bytes share one quota. */
const NAME_BYTES_MAX = 256;

/** One prefix that a rule limits. */
export interface PrefixQuota {
  /** One character for each byte. */
  readonly name: string;
  readonly rule: string;
  readonly limit: Limit;
  usedBytes: number;
  /** A write has exceeded the limit, which a large one can do at any usage. */
  wasExceeded?: boolean;
}

/** The stored bytes under each prefix that one set of rules limits. */
export class PrefixUsage {
  readonly #rules: QuotaRules;
  #quotas = new Map<string, PrefixQuota>();

  constructor(rules: QuotaRules) {
    this.#rules = rules;
  }

  get quotas(): Iterable<PrefixQuota> {
    return this.#quotas.values();
  }

  /** The quota of a key; undefined if it has none. A prefix without keys is not tracked. */
  quotaOf(key: Uint8Array): PrefixQuota | undefined {
    for (const { text: rule, pattern, limit } of this.#rules.prefixes) {
      const length = matchedLength(pattern, key);
      if (length < 0) continue;
      if (limit === undefined || isExempt(this.#rules, key)) return undefined;
      const name = binaryString(key.subarray(0, Math.min(length, NAME_BYTES_MAX)));
      return this.#quotas.get(name) ?? { name, rule, limit, usedBytes: 0 };
    }
    return undefined;
  }

  /** Counts one stored revision of a key. */
  add(key: Uint8Array, bytes: number): void {
    const quota = this.quotaOf(key);
    if (quota === undefined) return;
    const isNew = quota.usedBytes === 0;
    quota.usedBytes += bytes;
    if (!isNew) return;
    this.#quotas.set(quota.name, quota);
    if (this.#quotas.size <= PREFIXES_MAX) return;
    const bySize = [...this.#quotas].sort(([, a], [, b]) => b.usedBytes - a.usedBytes);
    this.#quotas = new Map(bySize.slice(0, PREFIXES_MAX / 2));
  }
}
