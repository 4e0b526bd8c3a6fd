// SPDX-License-Identifier: Apache-2.0

import type { WatchCreateRequest, WatchResponse } from "../api/gen/etcdserverpb.ts";
import type { Init } from "../api/message-codec.ts";
import { TIMER_MS_MAX } from "../base/timer-delay.ts";
import type { Client } from "./client.ts";
import { timeIsOver } from "./deadline.ts";
import { WatchRefusedError } from "./errors.ts";
import type { CallOptions } from "./options.ts";
import { WATCH_REOPEN_PAUSE_MS } from "./resuming-watch-call.ts";
import { SharedWatch } from "./shared-watch.ts";
import { SharedWatchStream } from "./shared-watch-stream.ts";

/** Streams with an expired token keep their watches; beyond this number, the oldest is merged. */
const STREAMS_MAX = 8;
/** A request that may exceed a message size limit would fail the stream, so it gets its own. */
const SHARED_KEY_BYTES_MAX = 64 * 1024;

/**
 * Several watches on one stream, like in etcd's client library. When the connection breaks, all are
 * created again at their current revisions. A slow consumer does not delay the other watches.
 */
export class WatchSession {
  readonly #client: Client;
  readonly #options: CallOptions;
  readonly #choosesIds: boolean;
  /** Oldest first. */
  readonly #streams = new Set<SharedWatchStream>();
  /** The stream for new watches. */
  #current: SharedWatchStream | undefined;

  /** @param choosesIds whether the session assigns watch IDs, which creates many watches faster */
  constructor(client: Client, options: CallOptions = {}, { choosesIds = false } = {}) {
    this.#client = client;
    this.#options = options;
    this.#choosesIds = choosesIds;
  }

  /**
   * Starts a watch and waits for the server's response. A rejection by the server, and the end of
   * the stream, are errors of the iteration.
   */
  async watch(createRequest: Init<WatchCreateRequest>): Promise<AsyncIterable<WatchResponse>> {
    const watch = this.#start(createRequest);
    await watch.started;
    return { [Symbol.asyncIterator]: () => changesOf(watch) };
  }

  /**
   * All responses of a watch, including those that report its creation and its cancellation.
   * @throws {RpcError} immediately when the signal aborts
   */
  async *responses(
    createRequest: Init<WatchCreateRequest>,
    options: Pick<CallOptions, "signal" | "isBackground">,
  ): AsyncGenerator<WatchResponse> {
    const { signal, isBackground = false } = options;
    if (signal?.aborted === true) throw timeIsOver(options);
    const watch = this.#start(createRequest);
    // The stream itself may be in the background.
    const keepAlive = isBackground ? undefined : setInterval(() => {}, TIMER_MS_MAX);
    const abort = (): void => watch.abort(timeIsOver(options));
    signal?.addEventListener("abort", abort);
    watch.onEnd = () => clearInterval(keepAlive);
    try {
      yield* watch;
    } finally {
      signal?.removeEventListener("abort", abort);
    }
  }

  /** Requests the progress of the stream; every watch on it gets the response. */
  async requestProgress(): Promise<void> {
    if (this.#streams.size === 0) this.#current = this.#open(0);
    await Promise.all([...this.#streams].map((stream) => stream.requestProgress()));
  }

  #start(request: Init<WatchCreateRequest>): SharedWatch {
    const watch = new SharedWatch(request, (suspended) => this.#place(suspended, 0));
    this.#place(watch, 0);
    return watch;
  }

  #place(watch: SharedWatch, delayMs: number): void {
    const { key, rangeEnd } = watch.createRequest;
    if ((key?.length ?? 0) + (rangeEnd?.length ?? 0) > SHARED_KEY_BYTES_MAX) {
      return this.#open(delayMs).add(watch);
    }
    if (this.#current !== undefined) return this.#current.add(watch);
    this.#current = this.#open(delayMs);
    this.#current.add(watch);
    const [oldest] = this.#streams;
    if (this.#streams.size > STREAMS_MAX) oldest?.close();
  }

  #open(delayMs: number): SharedWatchStream {
    const stream: SharedWatchStream = new SharedWatchStream({
      client: this.#client,
      call: this.#options,
      delayMs,
      choosesIds: this.#choosesIds,
      onStale: (watch) => {
        if (this.#current === stream) this.#current = undefined;
        this.#place(watch, WATCH_REOPEN_PAUSE_MS);
      },
      onEnd: (watches, error) => {
        if (this.#current === stream) this.#current = undefined;
        this.#streams.delete(stream);
        for (const watch of watches) {
          if (error === undefined) this.#place(watch, WATCH_REOPEN_PAUSE_MS);
          else watch.end(error);
        }
      },
    });
    this.#streams.add(stream);
    return stream;
  }
}

/** Without the responses that only report a creation, or a cancellation without a compaction. */
async function* changesOf(watch: SharedWatch): AsyncGenerator<WatchResponse> {
  for await (const response of watch) {
    const { created, canceled, cancelReason, compactRevision, watchId } = response;
    if (created && canceled && (cancelReason !== "" || watchId < 0n)) {
      throw new WatchRefusedError(cancelReason);
    }
    if (!created && (!canceled || compactRevision !== 0)) yield response;
  }
}
