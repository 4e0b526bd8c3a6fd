// SPDX-License-Identifier: Apache-2.0

import { Coverage, NAMED_EVENTS } from "./coverage.ts";

/** A batch with at least this many seeds must have seen every named event. */
export const COVERED_SEEDS = 500;
/**
 * At most one run in this many may be undecided, because the linearizability search gave up on a
 * key.
 */
const UNDECIDED_ONE_IN = 1000;
/** The cluster size for which the speed is reported separately. */
const USUAL_MEMBERS = 3;

/** The result of one run that a batch keeps; can be sent as JSON. */
export interface RunSummary {
  readonly seed: number;
  readonly side: "within" | "beyond";
  readonly isBroken: boolean;
  readonly members: number;
  readonly simulatedMs: number;
  /** CPU time of the run, including the engine's helper threads. */
  readonly cpuMs: number;
  readonly steps: number;
  readonly undecided: number;
  readonly coverage: ReturnType<Coverage["entries"]>;
}

/** The results of a batch. */
export class Tally {
  readonly coverage = new Coverage();
  readonly #startMs = performance.now();
  /** False if all runs have the same options, since some events need an option. */
  needsAllEvents = true;
  seeds = 0;
  simulatedMs = 0;
  cpuMs = 0;
  steps = 0;
  /** Seeds that violated a guarantee although the protocol should survive their faults. */
  readonly failed: number[] = [];
  /** Runs with faults beyond the guarantees, and how many of them violated one. */
  beyond = 0;
  beyondBroken = 0;
  undecided = 0;
  readonly #usual = { simulatedMs: 0, cpuMs: 0 };

  /** Adds a run; returns whether it violated a guarantee that it should have kept. */
  add(run: RunSummary): boolean {
    this.seeds++;
    this.simulatedMs += run.simulatedMs;
    this.cpuMs += run.cpuMs;
    this.steps += run.steps;
    this.coverage.add(run.coverage);
    if (run.undecided > 0) this.undecided++;
    if (run.members === USUAL_MEMBERS) {
      this.#usual.simulatedMs += run.simulatedMs;
      this.#usual.cpuMs += run.cpuMs;
    }
    if (run.side === "beyond") {
      this.beyond++;
      if (run.isBroken) this.beyondBroken++;
      return false;
    }
    if (run.isBroken) this.failed.push(run.seed);
    return run.isBroken;
  }

  get missesEvents(): boolean {
    return this.needsAllEvents && this.seeds >= COVERED_SEEDS && this.coverage.missing.length > 0;
  }

  get isTooUndecided(): boolean {
    return this.undecided * UNDECIDED_ONE_IN > this.seeds;
  }

  get isPassed(): boolean {
    return this.seeds > 0 && this.failed.length === 0 && !this.missesEvents && !this.isTooUndecided;
  }

  /** The results of the batch, one per line. */
  describe(): string[] {
    const { seeds, simulatedMs, steps, coverage } = this;
    const seconds = (performance.now() - this.#startMs) / 1000;
    const { missing } = coverage;
    const lines = [
      `${seeds} seeds in ${seconds.toFixed(1)} s: ${(seeds / seconds).toFixed(1)} seeds/s, ` +
        `${(simulatedMs / 1000).toFixed(0)} s simulated, ${(steps / seeds).toFixed(0)} steps per seed`,
      `${speed(this)} simulated seconds per second of one core`,
    ];
    if (this.#usual.cpuMs > 0) {
      lines.push(`${speed(this.#usual)} of them where a run begins with three members`);
    }
    lines.push(
      `${this.beyond} runs went beyond what is promised, ${this.beyondBroken} of them broke`,
      ...NAMED_EVENTS.map(
        (event) => `${String(coverage.counts.get(event) ?? 0).padStart(9)}  ${event}`,
      ),
      `${NAMED_EVENTS.length - missing.length} of ${NAMED_EVENTS.length} named events seen`,
    );
    if (this.missesEvents) lines.push(`never seen: ${missing.join("; ")}`);
    if (this.undecided > 0) {
      lines.push(`undecided whether linearizable, after too long a search: ${this.undecided} runs`);
    }
    lines.push(`${seeds - this.failed.length} passed, ${this.failed.length} failed`);
    return lines;
  }
}

function speed({ simulatedMs, cpuMs }: { simulatedMs: number; cpuMs: number }): string {
  return (simulatedMs / cpuMs).toFixed(0);
}
