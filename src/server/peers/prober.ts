// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { hexId } from "./headers.ts";
import type { PeerClient } from "./peer-request.ts";

const CALLER = "peers/prober.ts";
export const PROBING_PATH = "/raft/probing";
const INTERVAL_MS = 4000;
/** A larger clock difference causes a warning: leases and certificates depend on clocks. */
const CLOCK_DIFFERENCE_MS_MAX = 1000;
/** The weight of a new round trip in the smoothed one. */
const WEIGHT = 0.125;

export interface ProberOptions {
  readonly client: PeerClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly peerId: bigint;
  readonly urls: () => readonly string[];
  /** The smoothed round trip, after each response. */
  readonly roundTrip: (milliseconds: number) => void;
}

/** Measures a peer's round trip and clock periodically. */
export class Prober {
  readonly #options: ProberOptions;
  readonly #timer: NodeJS.Timeout;
  readonly #stop = new AbortController();
  #smoothedMs: number | undefined;
  #isAsking = false;
  #hasDrifted = false;

  constructor(options: ProberOptions) {
    this.#options = options;
    this.#timer = setInterval(() => void this.#probe(), INTERVAL_MS);
    this.#timer.unref();
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#stop.abort();
  }

  async #probe(): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    const { client, clock, logger, peerId, urls, roundTrip } = this.#options;
    const [url = ""] = client.inOrder(urls());
    const beganMs = clock.monotonicMs();
    try {
      const { signal } = this.#stop;
      const ask = {
        url,
        path: PROBING_PATH,
        method: "GET",
        timeoutMs: INTERVAL_MS,
        signal,
        keepsConnection: true,
      } as const;
      const { body } = await client.ask(ask);
      const tookMs = clock.monotonicMs() - beganMs;
      this.#smoothedMs = smoothed(this.#smoothedMs, tookMs);
      roundTrip(this.#smoothedMs);
      this.#compareClocks(Date.parse(JSON.parse(body.toString()).Now) + tookMs / 2);
    } catch (error) {
      // The streams determine whether the peer is reachable.
      const fields = { "remote-peer-id": hexId(peerId), error: errorText(error) };
      if (!this.#stop.signal.aborted) logger.log("debug", CALLER, "prober got no response", fields);
    } finally {
      this.#isAsking = false;
    }
  }

  /** Warns when the clocks start to differ, not at each probe. */
  #compareClocks(peerMs: number): void {
    const { clock, logger, peerId } = this.#options;
    const differenceMs = Math.abs(clock.unixMs() - peerMs);
    const hasDrifted = differenceMs > CLOCK_DIFFERENCE_MS_MAX;
    if (hasDrifted && !this.#hasDrifted) {
      logger.log("warn", CALLER, "prober found high clock drift", {
        "remote-peer-id": hexId(peerId),
        "clock-drift": `${Math.round(differenceMs)}ms`,
        fix: "synchronize the clocks of both machines",
      });
    }
    this.#hasDrifted = hasDrifted;
  }
}

function smoothed(beforeMs: number | undefined, tookMs: number): number {
  return beforeMs === undefined ? tookMs : beforeMs * (1 - WEIGHT) + tookMs * WEIGHT;
}
