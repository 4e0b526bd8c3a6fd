// SPDX-License-Identifier: Apache-2.0

import type { KeepaliveOptions } from "./limits.ts";

/** Strikes that a client may collect; one more ends the connection, as in grpc-go. */
const STRIKES_MAX = 2;
/** Even without streams, a client may send one ping in this time. */
const IDLE_PING_INTERVAL_MS = 7_200_000;

/** Limits how often a client pings, with grpc-go's rules. */
export class PingPolicy {
  readonly #keepalive: KeepaliveOptions;
  readonly #permitsAll: boolean;
  #lastPingMs = Number.NEGATIVE_INFINITY;
  #strikes = 0;
  /** Set whenever headers or data are sent: they permit the next ping. */
  forgiven = false;

  /** `permitsAll`: there is no limit. */
  constructor(keepalive: KeepaliveOptions, permitsAll: boolean) {
    this.#keepalive = keepalive;
    this.#permitsAll = permitsAll;
  }

  /** A ping arrived; false if it was one too many. */
  ping(nowMs: number, openStreams: number): boolean {
    const sinceLastMs = nowMs - this.#lastPingMs;
    this.#lastPingMs = nowMs;
    if (this.forgiven || this.#permitsAll) {
      this.forgiven = false;
      this.#strikes = 0;
      return true;
    }
    const idle = openStreams === 0 && !this.#keepalive.permitWithoutStream;
    const intervalMs = idle ? IDLE_PING_INTERVAL_MS : this.#keepalive.minTimeMs;
    if (sinceLastMs < intervalMs) this.#strikes++;
    return this.#strikes <= STRIKES_MAX;
  }
}
