// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../base/binary-string.ts";
import { PatternSet } from "./pattern-set.ts";
import type { Limit, QuotaRules } from "./rules.ts";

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

/** The exempt prefixes, then the patterns of the rules: the first that matches a key decides. */
export function patternsOf({ exempt, prefixes }: QuotaRules): PatternSet {
  return new PatternSet([...exempt, ...prefixes.map(({ pattern }) => pattern)]);
}

/** The stored bytes under each prefix that one set of rules limits. */
export class PrefixUsage {
  readonly #rules: QuotaRules;
  readonly #patterns: PatternSet;
  #quotas = new Map<string, PrefixQuota>();

  constructor(rules: QuotaRules) {
    this.#rules = rules;
    this.#patterns = patternsOf(rules);
  }

  get quotas(): Iterable<PrefixQuota> {
    return this.#quotas.values();
  }

  /** The quota of a key; undefined if it has none. A prefix without keys is not tracked. */
  quotaOf(key: Uint8Array): PrefixQuota | undefined {
    const { prefixes, exempt } = this.#rules;
    const match = this.#patterns.match(key);
    if (match === undefined || match.index < exempt.length) return undefined;
    const rule = prefixes[match.index - exempt.length];
    if (rule?.limit === undefined) return undefined;
    const name = binaryString(key.subarray(0, Math.min(match.length, NAME_BYTES_MAX)));
    return this.#quotas.get(name) ?? { name, rule: rule.text, limit: rule.limit, usedBytes: 0 };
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
