// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../../base/contracts/clock.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import { pause, type Timers } from "../../../base/contracts/timers.ts";
import { errorText } from "../../../base/error-text.ts";
import { siBytes } from "../../../base/si-bytes.ts";
import type { Message } from "../../../core/raft/index.ts";
import type { ExportForm } from "../../../member/conversion/index.ts";
import { hexId } from "../headers.ts";
import type { SnapshotObserver } from "../peer-metrics.ts";
import type { PeerClient } from "../peer-request.ts";
import type { Transport } from "../transport.ts";
import { takesPageSnapshots } from "./page-format.ts";
import { postSnapshot, type StateStream } from "./snapshot-post.ts";

const SERIES_LENGTH = 3;
/** A longer pause between two transfers ends a series. It allows for installing a large snapshot. */
const PAUSE_MS_MAX = 600_000;

/** After a pause, at most this much may be made up for. */
const MADE_UP_MS_MAX = 50;

const CALLER = "peers/state/snapshot-sender.ts";
/** Snapshots sent concurrently: each keeps a view of the store open, and takes its time. */
const SENDING_MAX = 2;
/**
 * All of them together: a network of ten gigabits has a third left for the work of the cluster, and
 * on a slower one the system shares it among the connections.
 */
const SENT_BYTES_PER_SECOND_MAX = 800_000_000;

export interface SnapshotSenderOptions {
  readonly client: PeerClient;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly observer: SnapshotObserver;
  /** Exports what is applied now. */
  readonly exportStore: (form: ExportForm) => Promise<StateStream>;
  /** Reports the result to raft. */
  readonly sent: (to: bigint, isDone: boolean) => void;
}

/** Sends a snapshot to members whose next entry is compacted. */
export class SnapshotSender {
  readonly #options: SnapshotSenderOptions;
  readonly #sending = new Set<bigint>();
  /** Members whose last page snapshot has not arrived: they get a database next, in case it was the cause. */
  readonly #failedPageSnapshots = new Set<bigint>();
  readonly #rate = new ByteRate(SENT_BYTES_PER_SECOND_MAX);
  readonly #stop = new AbortController();
  readonly #warnOfSeries: ReturnType<typeof repeatedSnapshotsLog>;

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
    this.#warnOfSeries = repeatedSnapshotsLog(options.logger);
  }

  /** Sends the snapshot that a raft message requests. */
  async send(message: Message): Promise<void> {
    const { transport, clock, logger, observer, sent } = this.#options;
    const { to } = message;
    if (this.#sending.size >= SENDING_MAX || this.#sending.has(to)) return sent(to, false);
    this.#sending.add(to);
    const ended = observer.began(to);
    try {
      const startMs = clock.monotonicMs();
      await this.#send(message);
      this.#warnOfSeries(to, startMs, clock.monotonicMs());
      ended(true);
      sent(to, true);
    } catch (error) {
      ended(false);
      if (this.#stop.signal.aborted) return;
      const fields = { from: hexId(transport.own.memberId), to: hexId(to) };
      const about = { ...fields, error: errorText(error) };
      logger.log("warn", CALLER, "failed to send database snapshot", about);
      sent(to, false);
    } finally {
      this.#sending.delete(to);
    }
  }

  async #send(message: Message): Promise<void> {
    const { client, transport, logger, exportStore } = this.#options;
    const { own } = transport;
    const { to } = message;
    const [url = ""] = client.inOrder(transport.urlsOf(to));
    const { signal } = this.#stop;
    const isPageSnapshot =
      !this.#failedPageSnapshots.delete(to) && (await takesPageSnapshots(client, own, url, signal));
    if (isPageSnapshot) this.#failedPageSnapshots.add(to);
    const state = await exportStore(isPageSnapshot ? "pages" : "database");
    try {
      const about = {
        from: hexId(own.memberId),
        to: hexId(to),
        "snapshot-index": state.snapshot.metadata.index,
        "remote-peer-id": hexId(to),
        bytes: state.sizeBytes,
        size: siBytes(state.sizeBytes),
      };
      logger.log("info", CALLER, "sending database snapshot", about);
      const pace = (bytes: number): Promise<void> => this.#pace(bytes);
      await postSnapshot({ client, own, url, signal, pace }, message, state);
      logger.log("info", CALLER, "sent database snapshot", about);
    } finally {
      state.close();
    }
    this.#failedPageSnapshots.delete(to);
  }

  async #pace(bytes: number): Promise<void> {
    const { clock, timers } = this.#options;
    const waitMs = this.#rate.take(bytes, clock.monotonicMs());
    if (waitMs >= 1) await pause(timers, waitMs);
  }

  stop(): void {
    this.#stop.abort();
  }
}

/** Limits the bytes per second over all callers. */
export class ByteRate {
  readonly #bytesPerMs: number;
  #nextMs = Number.NEGATIVE_INFINITY;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1000;
  }

  /** How many milliseconds these bytes have to wait, by any monotonic clock. */
  take(bytes: number, nowMs: number): number {
    const startMs = Math.max(this.#nextMs, nowMs - MADE_UP_MS_MAX);
    this.#nextMs = startMs + bytes / this.#bytesPerMs;
    return Math.max(0, startMs - nowMs);
  }
}

/** Returns a function for each completed transfer, which warns once of a series to the same member. */
export function repeatedSnapshotsLog(logger: Logger) {
  const series = new Map<bigint, { readonly length: number; readonly endMs: number }>();
  return (to: bigint, startMs: number, endMs: number): void => {
    for (const [id, last] of series) if (startMs - last.endMs > PAUSE_MS_MAX) series.delete(id);
    const length = (series.get(to)?.length ?? 0) + 1;
    series.set(to, { length, endMs });
    if (length !== SERIES_LENGTH) return;
    logger.log("warn", CALLER, "a member needs one Raft snapshot after another", {
      "remote-peer-id": hexId(to),
      fix: "unless it keeps restarting, it cannot catch up with the writes: reduce them, or raise --snapshot-catchup-entries",
    });
  };
}
