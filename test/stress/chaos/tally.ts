// SPDX-License-Identifier: Apache-2.0

import Table from "cli-table3";
import type { FaultKind } from "./plan.ts";

interface KindTally {
  faults: number;
  longestGapMs: number;
}

/** Counts for the end of a run. */
export class Tally {
  operations = 0;
  readonly #kinds = new Map<FaultKind, KindTally>();
  readonly #failures = new Map<string, number>();
  #lastWriteMs = performance.now();
  #longestGapMs = 0;

  /** A write was answered. */
  wrote(): void {
    this.operations++;
    this.#longestGapMs = this.gapMs;
    this.#lastWriteMs = performance.now();
  }

  /** The longest time without an answered write since `begin`. */
  get gapMs(): number {
    return Math.max(this.#longestGapMs, performance.now() - this.#lastWriteMs);
  }

  /** Faults begin. */
  begin(): void {
    this.#longestGapMs = 0;
    this.#lastWriteMs = performance.now();
  }

  /** All members have recovered from these faults; returns the longest time without a write. */
  end(kinds: readonly FaultKind[]): number {
    const { gapMs } = this;
    for (const kind of kinds) {
      const { faults, longestGapMs } = this.#kinds.get(kind) ?? { faults: 0, longestGapMs: 0 };
      this.#kinds.set(kind, {
        faults: faults + 1,
        longestGapMs: Math.max(longestGapMs, gapMs),
      });
    }
    return gapMs;
  }

  failed(error: unknown): void {
    const text = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
    const short = text.replace(/\d{3,}/g, "…").slice(0, 100);
    this.#failures.set(short, (this.#failures.get(short) ?? 0) + 1);
  }

  toString(): string {
    const faults = new Table({
      head: ["fault", "times", "longest time without a write"],
      style: { head: [], border: [] },
    });
    for (const [kind, each] of [...this.#kinds].sort()) {
      faults.push([kind, each.faults, `${(each.longestGapMs / 1000).toFixed(1)} s`]);
    }
    const failures = [...this.#failures]
      .sort(([, one], [, other]) => other - one)
      .map(([text, times]) => `  ${times} × ${text}`);
    return [faults.toString(), "calls that failed:", ...failures].join("\n");
  }
}
