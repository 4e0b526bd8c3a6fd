// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../../base/contracts/clock.ts";
import { partitionPoint } from "../../../base/partition-point.ts";

/** Seconds with changes that are kept: a day of them without pause. */
const SECONDS_MAX = 24 * 60 * 60;
/** When the list is full, this many of the oldest entries are dropped at once, so that it is rarely copied. */
const DROPPED_AT_ONCE = 60 * 60;

/** A second in which revisions came. */
interface Second {
  readonly unixMs: number;
  /** The latest revision when it began. */
  readonly revision: number;
  /** The last of its revisions that came while the member was behind; 0 for none. */
  lateRevision: number;
}

/** When revisions reached this member, by the second; in memory only. */
export class RevisionTimes {
  readonly #clock: Clock;
  readonly #isBehind: () => boolean;
  /** Ascending by both. */
  readonly #seconds: Second[] = [];
  #sinceMs = Number.POSITIVE_INFINITY;
  #revision = 0;

  constructor(clock: Clock, isBehind: () => boolean = () => false) {
    this.#isBehind = isBehind;
    this.#clock = clock;
  }

  /** What was before that is not known. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  /** To be called when the member has caught up: the revisions until then are older. */
  begin(revision: number): void {
    this.#sinceMs = this.#clock.unixMs();
    this.#revision = revision;
  }

  /** Tells the latest revision, whether it is new or not. */
  reached(revision: number): void {
    if (revision === this.#revision || this.#sinceMs === Number.POSITIVE_INFINITY) return;
    // The clock may have been set back.
    const unixMs = Math.max(secondOf(this.#clock.unixMs()), this.#seconds.at(-1)?.unixMs ?? 0);
    if (unixMs !== this.#seconds.at(-1)?.unixMs) {
      this.#seconds.push({ unixMs, revision: this.#revision, lateRevision: 0 });
      if (this.#seconds.length > SECONDS_MAX) this.#dropOldest();
    }
    const second = this.#seconds.at(-1);
    if (second !== undefined && this.#isBehind()) second.lateRevision = revision;
    this.#revision = revision;
  }

  #dropOldest(): void {
    this.#seconds.splice(0, DROPPED_AT_ONCE);
    this.#sinceMs = this.#seconds[0]?.unixMs ?? this.#sinceMs;
  }

  /** The second in which a revision came; 0 if that is not known, or if it has not come yet. */
  timeOf(revision: number): number {
    if (revision > this.#revision) return 0;
    const after = this.#firstWhere((second) => second.revision >= revision);
    return this.#seconds[after - 1]?.unixMs ?? 0;
  }

  /** The latest revision when the second of a time began; 0 if that is not known. */
  revisionAt(unixMs: number): number {
    if (unixMs < this.#sinceMs) return 0;
    const next = this.#firstWhere((second) => second.unixMs >= secondOf(unixMs));
    return this.#seconds[next]?.revision ?? this.#revision;
  }

  /** Like `revisionAt`, with the revisions that followed while the member was catching up. */
  latestRevisionAt(unixMs: number): number {
    let latest = this.revisionAt(unixMs);
    let at = this.#firstWhere((second) => second.unixMs >= secondOf(unixMs));
    // An absence can begin within that second.
    if (this.#seconds[at]?.unixMs === secondOf(unixMs) && !this.#seconds[at]?.lateRevision) at++;
    for (let late = this.#seconds[at]; latest > 0 && late?.lateRevision; late = this.#seconds[++at])
      latest = late.lateRevision;
    return latest;
  }

  /** The index of the first second for which something holds that also holds for all later ones. */
  #firstWhere(holds: (second: Second) => boolean): number {
    return partitionPoint(this.#seconds, (second) => !holds(second));
  }
}

function secondOf(unixMs: number): number {
  return unixMs - (unixMs % 1000);
}
