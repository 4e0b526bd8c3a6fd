// SPDX-License-Identifier: Apache-2.0

import type { Cancel, Timers } from "../../src/base/contracts/timers.ts";
import type { SimMachine } from "./contracts.ts";

/** A turn of the event loop takes up to a fifth of a millisecond. */
const TURNS_PER_MS = 500;

/** The timers of one run of a member. None fires after the run has ended. */
export class MachineTimers implements Timers {
  readonly #machine: SimMachine;
  readonly #life: number;

  constructor(machine: SimMachine) {
    this.#machine = machine;
    this.#life = machine.life;
  }

  /** Measured by the machine's own clock. */
  after(ms: number, run: () => void): Cancel {
    return this.beside(ms * this.#machine.clock.rate, run);
  }

  every(ms: number, run: () => void): Cancel {
    const again = (): Cancel =>
      this.after(ms, () => {
        cancel = again();
        run();
      });
    let cancel = again();
    return () => cancel();
  }

  soon(run: () => void): Cancel {
    const { member, random, world } = this.#machine;
    // Faults, snapshots and reads need time to happen in the middle of an entry.
    if (member?.store.hasPartialWrite === true) {
      return this.beside((random.intBelow(100) * world.tuning.slicePauseMs) / 100, run);
    }
    return this.beside(this.#machine.random.intBelow(100) / TURNS_PER_MS, run);
  }

  /** For work of a disk or a thread, whose duration does not depend on the machine's clock. */
  beside(ms: number, run: () => void): Cancel {
    const machine = this.#machine;
    let isOver = false;
    const fire = (): void => {
      if (isOver || machine.life !== this.#life) return;
      if (machine.isPaused) {
        machine.overdue.push(fire);
        return;
      }
      isOver = true;
      machine.guard(run);
      machine.world.owesTurns();
    };
    machine.world.schedule.after(ms, fire);
    return () => {
      isOver = true;
    };
  }
}
