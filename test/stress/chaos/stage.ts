// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import type { Etcd } from "../../../src/library/client.ts";
import { SimFailure } from "../../sim/failure.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import type { EventLog } from "./event-log.ts";
import type { Tally } from "./tally.ts";
import { Violation } from "./violation.ts";

/** What all clients of a run share. */
export interface Stage {
  /** The end of all load. */
  readonly signal: AbortSignal;
  readonly log: EventLog;
  readonly tally: Tally;
  readonly random: SeededRandom;
  readonly members: number;
  /** A client of one member, or of all; by default as root. */
  connect(to?: number, user?: string): Etcd;
}

/** Clients only look for promises kept: calls may fail while members have faults. */
const FAILED_PAUSE_MS = 50;

/** Does the work again and again until the load ends. What fails does so without harm, except violations. */
export async function repeat(
  { signal, tally }: Stage,
  pauseMs: number,
  work: () => Promise<void>,
): Promise<void> {
  while (!signal.aborted) {
    try {
      await work();
      await delay(pauseMs);
    } catch (error) {
      if (error instanceof Violation || error instanceof SimFailure) throw error;
      if (signal.aborted) return;
      tally.failed(error);
      await delay(FAILED_PAUSE_MS);
    }
  }
}
