// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";
import {
  isRedirecting,
  redirectText,
  type ServingState,
  type Stall,
  type StallCause,
} from "../../core/replica/index.ts";
import type { StoreHealth } from "./store-health.ts";

const CALLER = "replica/disk-stall.ts";
/** A WAL write that takes longer is reported, whatever the election timeout; etcd warns afterwards. */
const WAL_STALL_MS = 1000;

const TEXTS: Readonly<Record<StallCause, Record<"began" | "effect" | "ended", string>>> = {
  wal: {
    began: "the disk has not finished a write to the WAL",
    effect: "writes and linearizable reads at this member wait",
    ended: "the disk has finished the write to the WAL",
  },
  apply: {
    began: "the store's write buffer is full, and no entry has been applied",
    effect: "writes and linearizable reads at this member wait",
    ended: "entries are applied again",
  },
  store: {
    began: "the disk has not finished a commit of the store",
    effect: "requests are served until the write buffer is full",
    ended: "the disk has finished the commit of the store",
  },
};

const EFFECT_WHILE_AHEAD =
  "requests are served until the WAL backlog reaches its limit, but this member does not count for the quorum";

interface StallSource {
  readonly runsAhead: boolean;
  readonly stall: Stall | undefined;
  readonly isUnhealthy: boolean;
  readonly servingState: ServingState;
}

interface WalSource {
  readonly waitsForMs: number;
}

/** Reports a stall to probes and to the server log, while it lasts and afterwards. */
export class DiskStall {
  /** Called after `isUnhealthy` has changed. */
  readonly listeners = new Set<() => void>();
  readonly #store: StoreHealth;
  readonly #wal: WalSource;
  readonly #replica: StallSource;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #logged: { readonly cause: StallCause; readonly sinceMs: number } | undefined;
  #wasUnhealthy = false;

  constructor(
    wal: WalSource,
    replica: StallSource,
    store: StoreHealth,
    clock: Clock,
    logger: Logger,
  ) {
    this.#wal = wal;
    this.#replica = replica;
    this.#store = store;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** For how long a WAL write has been in progress, in milliseconds; 0 without one. */
  get waitsForMs(): number {
    return this.#wal.waitsForMs;
  }

  get stall(): Stall | undefined {
    const waitMs = this.#wal.waitsForMs;
    return waitMs >= WAL_STALL_MS ? { cause: "wal", waitMs } : this.#replica.stall;
  }

  /** Whether clients should use another member. Other stalls are only logged and counted. */
  get isUnhealthy(): boolean {
    const { isUnhealthy, servingState } = this.#replica;
    return isUnhealthy || isRedirecting(servingState) || this.#store.problem !== undefined;
  }

  /** What is wrong and since when; undefined unless the member is unhealthy. */
  get cause(): string | undefined {
    const { stall } = this;
    const { isUnhealthy, servingState } = this.#replica;
    if (stall && isUnhealthy) return this.#describe(stall);
    return isRedirecting(servingState) ? redirectText(servingState) : this.#store.problem;
  }

  #describe({ cause, waitMs }: Stall): string {
    const since = new Date(this.#clock.unixMs() - waitMs).toISOString();
    return `${TEXTS[cause].began} since ${since} (${durationText(waitMs)})`;
  }

  /** Call this after each iteration: logs the beginning and the end of a stall once. */
  check(): void {
    const { stall, isUnhealthy } = this;
    if (isUnhealthy !== this.#wasUnhealthy) for (const listener of this.listeners) listener();
    this.#wasUnhealthy = isUnhealthy;
    const logged = this.#logged;
    if (stall?.cause === logged?.cause) return;
    const nowMs = this.#clock.monotonicMs();
    if (stall !== undefined) {
      const isAhead = stall.cause === "wal" && this.#replica.runsAhead;
      this.#logger.log("warn", CALLER, this.#describe(stall), {
        effect: isAhead ? EFFECT_WHILE_AHEAD : TEXTS[stall.cause].effect,
        fix: "check the disk of the data directory, and what else writes to it",
      });
    } else if (logged !== undefined) {
      const took = durationText(nowMs - logged.sinceMs);
      this.#logger.log("warn", CALLER, TEXTS[logged.cause].ended, { took });
    }
    this.#logged = stall && { cause: stall.cause, sinceMs: nowMs - stall.waitMs };
  }
}
