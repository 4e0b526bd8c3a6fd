// SPDX-License-Identifier: Apache-2.0
//
// On a link that loses large packets, a follower gets heartbeats but no entries. It keeps its leader,
// so nothing else would tell its watchers that they are missing events (ADR 72).

import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import type { ReplicaHandle } from "../replica/index.ts";

const CALLER = "jobs/append-monitor.ts";
const CHECK_INTERVAL_MS = 500;
/** The time for a new stream to bring entries. If the whole link is silent, the other stream times out in it. */
const WAITING_CHECKS_MAX = 4;

export interface AppendMonitorOptions {
  readonly replica: Pick<ReplicaHandle, "status" | "read">;
  /** When a member's stream of appends last timed out, if its stream of heartbeats has outlasted that. */
  readonly appendTimeoutAtMs: (id: bigint) => number | undefined;
  /** Changes while entries or a Raft snapshot arrive from a member. */
  readonly arrivedBytes: (id: bigint) => number;
  /** The leader's entries do not arrive: called repeatedly until they do. */
  readonly blocked: () => void;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Notices that the commit index stays behind the leader's after the stream of appends has timed out. */
export class AppendMonitor {
  readonly #options: AppendMonitorOptions;
  readonly stop: Cancel;
  #timeoutAtMs: number | undefined;
  #arrivedBytes = 0;
  #waiting: { readonly committedIndex: number; checks: number } | undefined;

  constructor(options: AppendMonitorOptions) {
    this.#options = options;
    this.stop = options.timers.every(CHECK_INTERVAL_MS, () => this.#check());
  }

  #check(): void {
    const { replica, appendTimeoutAtMs, blocked, logger } = this.#options;
    const { leader, committedIndex, appliedIndex } = replica.status();
    const timeoutAtMs = appendTimeoutAtMs(leader);
    if (timeoutAtMs === undefined || this.#waiting?.committedIndex !== committedIndex)
      this.#waiting = undefined;
    // The read below would also wait for a member that is slow to apply what it has.
    if (timeoutAtMs === undefined || appliedIndex < committedIndex) return;
    if (timeoutAtMs !== this.#timeoutAtMs) this.#waiting ??= { committedIndex, checks: 0 };
    this.#timeoutAtMs = timeoutAtMs;
    if (this.#waiting === undefined) return;
    // On a slow link, one message can take longer than the wait.
    const arrivedBytes = this.#options.arrivedBytes(leader);
    if (arrivedBytes !== this.#arrivedBytes) this.#waiting.checks = 0;
    this.#arrivedBytes = arrivedBytes;
    const checks = this.#waiting.checks++;
    // A linearizable read needs only small messages, and succeeds if no entry is missing.
    replica.read({ serve: () => this.#caughtUp(), unserved: () => {} });
    if (checks === WAITING_CHECKS_MAX) {
      const text =
        "the leader's heartbeats arrive, but its entries do not; ending watches that require a leader; unless a Raft snapshot follows, check the MTU between the members";
      logger.log("warn", CALLER, text, { "remote-peer-id": leader.toString(16) });
    }
    if (checks >= WAITING_CHECKS_MAX) blocked();
  }

  #caughtUp(): void {
    this.#waiting = undefined;
  }
}
