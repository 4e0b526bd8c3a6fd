// SPDX-License-Identifier: Apache-2.0

import type { MemberState } from "./member-state.ts";
import { growth, slowestWithin } from "./metrics.ts";

/** Figures of the cluster between two readings; undefined if no member reports them. */
export interface Figures {
  readonly atMs: number;
  /** Per second. */
  readonly writes: number | undefined;
  readonly reads: number | undefined;
  /** The 99th percentile in milliseconds, at the slowest member. */
  readonly putMs: number | undefined;
  readonly diskSyncMs: number | undefined;
}

// More than the widest screen has columns; the oldest are dropped first.
const FIGURES_MAX = 1000;

/** The figures since the start, one per reading of the metrics. */
export class History {
  readonly #figures: Figures[] = [];
  #revision: { readonly value: number; readonly atMs: number } | undefined;

  get last(): Figures | undefined {
    return this.#figures.at(-1);
  }

  values(name: keyof Figures): readonly (number | undefined)[] {
    return this.#figures.map((figures) => figures[name]);
  }

  /** Adds the members' last two readings. Without metrics, writes are derived from the revision. */
  add(members: readonly MemberState[], revision: number, nowMs: number): void {
    if (revision === 0) return;
    const before = this.#revision;
    this.#revision = { value: revision, atMs: nowMs };
    if (before === undefined || nowMs <= before.atMs) return;
    const rises = members.flatMap(({ hasAnswered, measured, measuredBefore }) => {
      if (hasAnswered !== true || measured === undefined || measuredBefore === undefined) return [];
      const seconds = (measured.atMs - measuredBefore.atMs) / 1000;
      return seconds <= 0
        ? []
        : [{ now: measured.metrics, before: measuredBefore.metrics, seconds }];
    });
    const rates = (name: "writes" | "reads"): number[] =>
      rises.flatMap(({ now, before, seconds }) => {
        const count = growth(now[name], before[name]);
        return count === undefined ? [] : count / seconds;
      });
    const slowest = (name: "puts" | "diskSyncs"): number | undefined =>
      most(rises.map((rise) => slowestWithin(rise.now[name], rise.before[name])));
    const reads = rates("reads");
    const rise = ((revision - before.value) * 1000) / (nowMs - before.atMs);
    this.#figures.push({
      atMs: nowMs,
      // Every member executes every write, but only one executes each read.
      writes: most(rates("writes")) ?? rise,
      reads: reads.length === 0 ? undefined : reads.reduce((sum, rate) => sum + rate, 0),
      putMs: slowest("puts"),
      diskSyncMs: slowest("diskSyncs"),
    });
    if (this.#figures.length > FIGURES_MAX) this.#figures.shift();
  }
}

function most(values: readonly (number | undefined)[]): number | undefined {
  const given = values.filter((value) => value !== undefined);
  return given.length === 0 ? undefined : Math.max(...given);
}
