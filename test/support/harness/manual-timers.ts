// SPDX-License-Identifier: Apache-2.0

import type { Cancel, Timers } from "../../../src/base/contracts/timers.ts";
import { SimClock } from "./sim-clock.ts";

interface Timer {
  readonly dueMs: number;
  readonly run: () => void;
}

/** Timers that fire while the test advances their clock. */
export class ManualTimers implements Timers {
  readonly clock = new SimClock();
  readonly #timers = new Set<Timer>();

  /** How many have neither fired nor been cancelled. */
  get pending(): number {
    return this.#timers.size;
  }

  after(ms: number, run: () => void): Cancel {
    const timer = { dueMs: this.clock.monotonicMs() + ms, run };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  every(): Cancel {
    throw new Error("ManualTimers has no intervals");
  }

  soon(run: () => void): Cancel {
    return this.after(0, run);
  }

  advance(ms: number): void {
    const endMs = this.clock.monotonicMs() + ms;
    for (;;) {
      const [next] = [...this.#timers].sort((one, other) => one.dueMs - other.dueMs);
      if (next === undefined || next.dueMs > endMs) break;
      this.#timers.delete(next);
      this.clock.advance(Math.max(0, next.dueMs - this.clock.monotonicMs()));
      next.run();
    }
    this.clock.advance(endMs - this.clock.monotonicMs());
  }
}
