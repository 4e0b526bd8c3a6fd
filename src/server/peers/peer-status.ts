// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { hexId } from "./headers.ts";
import { unreachedReason } from "./unreached-reason.ts";

const CALLER = "peers/peer-status.ts";
/** Members start one after another: only who is away for longer is worth a line. */
const PATIENCE_MS = 3000;
/** A reason that has not occurred for this long is logged again. */
const FORGOTTEN_MS = 60_000;
/** Reasons that are remembered; what an unknown server returns may differ each time. */
const REASONS_MAX = 8;
const OTHER_CLUSTER = "cluster ID mismatch";

export interface PeerStatusOptions {
  readonly id: bigint;
  readonly urls: () => readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
  /** The peer has become reachable or unreachable. */
  readonly changed: (isActive: boolean) => void;
}

/**
 * Whether a peer is reachable, since when, and why not. Each reason is logged once.
 *
 * The streams that this member reads decide: data on one activates the peer, and the loss of one
 * deactivates it. Dials and posts count only while none is open, since they may fail long after they
 * began, or at another URL. Streams that the peer reads prove nothing: their writer notices no silence.
 */
export class PeerStatus {
  readonly #options: PeerStatusOptions;
  #activeSinceMs: number | undefined;
  #inactiveSinceMs: number;
  #openStreams = 0;
  /** When each reason has last occurred while the peer is unreachable. */
  readonly #reasons = new Map<string, number>();

  constructor(options: PeerStatusOptions) {
    this.#options = options;
    this.#inactiveSinceMs = options.clock.monotonicMs();
  }

  /** Monotonic; undefined while the peer is unreachable. */
  get activeSinceMs(): number | undefined {
    return this.#activeSinceMs;
  }

  get hasOpenStream(): boolean {
    return this.#openStreams > 0;
  }

  streamOpened(): void {
    this.#openStreams++;
    this.activate();
  }

  streamLost(action: string, thrown: unknown): void {
    this.#openStreams--;
    this.#deactivate(action, thrown);
  }

  /** A dial or a post has failed. */
  attemptFailed(action: string, thrown: unknown): void {
    if (!this.hasOpenStream) this.#deactivate(action, thrown);
  }

  activate(): void {
    if (this.#activeSinceMs !== undefined) return;
    const { id, clock, logger, changed } = this.#options;
    this.#activeSinceMs = clock.monotonicMs();
    this.#reasons.clear();
    changed(true);
    logger.log("info", CALLER, "peer became active", { "peer-id": hexId(id) });
  }

  #deactivate(action: string, thrown: unknown): void {
    const { id, clock, logger, changed } = this.#options;
    const nowMs = clock.monotonicMs();
    const { error, fix } = unreachedReason(thrown);
    if (error.endsWith(OTHER_CLUSTER) && this.#isNews(OTHER_CLUSTER, nowMs)) {
      // Entrypoint scripts wait for this field, exactly as etcd writes it.
      const text = `request sent was ignored by remote peer due to ${OTHER_CLUSTER}`;
      logger.log("warn", CALLER, text, { "remote-peer-id": hexId(id), error: OTHER_CLUSTER });
    }
    if (this.#activeSinceMs !== undefined) {
      this.#activeSinceMs = undefined;
      this.#inactiveSinceMs = nowMs;
      changed(false);
      const fields = { "peer-id": hexId(id), error: `${action}: ${error}` };
      logger.log("warn", CALLER, "peer became inactive (message send to peer failed)", fields);
    } else if (nowMs - this.#inactiveSinceMs >= PATIENCE_MS && this.#isNews(error, nowMs)) {
      logger.log("warn", CALLER, "peer cannot be reached", {
        "peer-id": hexId(id),
        "peer-urls": this.#options.urls(),
        error,
        ...(fix === undefined ? {} : { fix }),
      });
    }
  }

  #isNews(reason: string, nowMs: number): boolean {
    const toldMs = this.#reasons.get(reason);
    if (toldMs === undefined && this.#reasons.size >= REASONS_MAX) return false;
    this.#reasons.set(reason, nowMs);
    return toldMs === undefined || nowMs - toldMs > FORGOTTEN_MS;
  }
}
