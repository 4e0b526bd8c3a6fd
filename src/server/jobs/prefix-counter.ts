// SPDX-License-Identifier: Apache-2.0
//
// Keeps the usage of the prefix quotas current. A scan counts the rows up to the revision at which it
// began, and applied events count from there on. Until a scan has ended, the previous result applies.

import type { Logger } from "../../base/contracts/logger.ts";
import type { Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import { revisionDataBytes } from "../../base/space.ts";
import type { Backend } from "../../core/backend/index.ts";
import type { MvccStore, StoredEvent } from "../../core/mvcc/index.ts";
import { bytesOf, PrefixUsage, type QuotaRules } from "../../core/quota/index.ts";
import { storedRevisions } from "./stored-revisions.ts";

const CALLER = "jobs/prefix-counter.ts";
const CHECK_MS = 1000;
/** Early enough for a scan to end before a prefix reaches its limit with rows that are gone. */
const RECOUNT_FROM_SHARE = 0.5;

export interface PrefixCounterOptions {
  readonly rules: () => QuotaRules;
  /** Infinite without a quota. */
  readonly quotaBytes: () => number;
  readonly backend: Pick<Backend, "scan">;
  readonly store: Pick<MvccStore, "currentRevision" | "compactRevision" | "isCompacting">;
  readonly timers: Pick<Timers, "after" | "every">;
  readonly logger: Logger;
}

interface Count {
  readonly usage: PrefixUsage;
  readonly rules: QuotaRules;
  /** The last revision that the scan counts. */
  readonly revision: number;
  readonly compactRevision: number;
}

export class PrefixCounter {
  readonly #options: PrefixCounterOptions;
  readonly #stopChecking: () => void;
  #counted: Count | undefined;
  #counting: Count | undefined;

  constructor(options: PrefixCounterOptions) {
    this.#options = options;
    this.#stopChecking = options.timers.every(CHECK_MS, () => this.check());
  }

  /** Undefined while there are no rules, or they have not been counted. */
  get usage(): PrefixUsage | undefined {
    return this.#counted?.usage;
  }

  onApplied(events: readonly StoredEvent[]): void {
    if (this.#counted !== undefined) add(this.#counted, events);
    if (this.#counting !== undefined) add(this.#counting, events);
  }

  /** A snapshot has replaced the store. */
  onRestored(): void {
    this.#counted = this.#counting = undefined;
  }

  stop(): void {
    this.#stopChecking();
    this.onRestored();
  }

  /** Starts a scan if one is due. */
  check(): void {
    const { store, logger } = this.#options;
    const rules = this.#options.rules();
    // A limit that an operator has just raised or removed must not apply any longer.
    const known = this.#counting ?? this.#counted;
    if (known !== undefined && !areSame(known.rules, rules)) this.onRestored();
    if (rules.prefixes.length === 0 || this.#counting !== undefined || !this.#isDue()) return;
    const { currentRevision: revision, isCompacting } = store;
    const compactRevision = isCompacting ? -1 : store.compactRevision;
    const count = { usage: new PrefixUsage(rules), rules, revision, compactRevision };
    this.#counting = count;
    this.#scan(count).catch((error: unknown) => {
      if (this.#counting === count) this.#counting = undefined;
      logger.log("warn", CALLER, "failed to count the prefixes", { error: errorText(error) });
    });
  }

  #isDue(): boolean {
    const { store, quotaBytes } = this.#options;
    const counted = this.#counted;
    if (counted === undefined) return true;
    if (store.isCompacting || store.compactRevision === counted.compactRevision) return false;
    for (const { usedBytes, limit, wasExceeded } of counted.usage.quotas)
      if (wasExceeded || usedBytes >= RECOUNT_FROM_SHARE * bytesOf(limit, quotaBytes()))
        return true;
    return false;
  }

  async #scan(count: Count): Promise<void> {
    const { backend, timers } = this.#options;
    await storedRevisions(backend, timers, (row) => {
      if (this.#counting !== count || row.modRevision > count.revision) return false;
      count.usage.add(row.key, revisionDataBytes(row.end - row.start));
      return true;
    });
    if (this.#counting !== count) return;
    this.#counted = count;
    this.#counting = undefined;
  }
}

function add({ usage, revision }: Count, events: readonly StoredEvent[]): void {
  for (const event of events)
    if (event.main > revision) usage.add(event.key, revisionDataBytes(event.kv.length));
}

function areSame(one: QuotaRules, other: QuotaRules): boolean {
  const text = ({ prefixes, exempt }: QuotaRules): string => JSON.stringify([prefixes, exempt]);
  return one === other || text(one) === text(other);
}
