// SPDX-License-Identifier: Apache-2.0

import type { WatchResponse } from "../api/gen/etcdserverpb.ts";
import { Fifo } from "../base/fifo.ts";
import type { Client } from "./client.ts";
import { within } from "./deadline.ts";
import { statusDetails } from "./errors.ts";
import type { CallOptions } from "./options.ts";
import { ResumingWatchCall } from "./resuming-watch-call.ts";
import type { SharedWatch, WatchCarrier } from "./shared-watch.ts";

/** The ID of responses for all watches, and of rejected create requests. */
const NO_WATCH_ID = -1n;
/** Far from the IDs that a server assigns, so that an echo is no coincidence. */
const FIRST_OWN_ID = 2n ** 32n;
const CREATES_IN_FLIGHT_MAX = 256;

export interface SharedStreamOptions {
  readonly client: Client;
  readonly call: CallOptions;
  /** The pause before the stream is opened. */
  readonly delayMs: number;
  /** Whether to choose watch IDs, which allows many create requests in flight. */
  readonly choosesIds: boolean;
  /** The stream's token is no longer accepted for new watches, such as this one. */
  onStale(watch: SharedWatch): void;
  /** The stream is over, with the watches that it still had; without an error, they need another stream. */
  onEnd(watches: readonly SharedWatch[], error: unknown): void;
}

/** One Watch RPC with any number of watches. It closes when its last watch leaves. */
export class SharedWatchStream implements WatchCarrier {
  readonly #options: SharedStreamOptions;
  readonly #stop = new AbortController();
  readonly #call: ResumingWatchCall;
  #opened = Promise.withResolvers<void>();
  /** All watches of the stream, with their IDs once they are created. */
  readonly #members = new Map<SharedWatch, bigint | undefined>();
  readonly #created = new Map<bigint, SharedWatch>();
  readonly #queued = new Fifo<SharedWatch>();
  /** Create requests in flight, oldest first. */
  readonly #requested = new Map<bigint, SharedWatch>();
  /** Rejections do not name their watch; they wait until only rejected requests are left. */
  readonly #rejections: WatchResponse[] = [];
  #nextId = FIRST_OWN_ID;
  #echoesIds = false;

  constructor(options: SharedStreamOptions) {
    this.#options = options;
    const { client, call } = options;
    const signal = AbortSignal.any([this.#stop.signal, ...(call.signal ? [call.signal] : [])]);
    this.#call = new ResumingWatchCall({
      client,
      call: { ...call, signal },
      onOpen: () => {
        this.#createNext();
        this.#opened.resolve();
      },
      onPosition: (revision) => {
        for (const watch of this.#created.values()) watch.resumeAt(revision);
      },
      onBreak: () => this.#queueAll(),
    });
    this.#run({ ...call, signal }).then(
      () => this.close(),
      (error: unknown) => this.close(error),
    );
  }

  add(watch: SharedWatch): void {
    watch.carrier = this;
    this.#members.set(watch, undefined);
    this.#queued.push(watch);
    this.#createNext();
  }

  remove(watch: SharedWatch): void {
    const watchId = this.#members.get(watch);
    watch.carrier = undefined;
    this.#members.delete(watch);
    if (this.#members.size === 0) this.close();
    else if (watchId !== undefined && this.#created.delete(watchId)) {
      this.#call.write({ cancelRequest: { watchId } });
    }
  }

  async requestProgress(): Promise<void> {
    await this.#opened.promise;
    this.#call.write({ progressRequest: {} });
  }

  close(error?: unknown): void {
    if (this.#stop.signal.aborted) return;
    const watches = [...this.#members.keys()];
    this.#stop.abort();
    this.#opened.resolve();
    this.#members.clear();
    for (const watch of watches) watch.carrier = undefined;
    this.#options.onEnd(watches, error);
  }

  async #run(options: CallOptions): Promise<void> {
    const { delayMs } = this.#options;
    if (delayMs > 0) await within(delayMs, options);
    for await (const { response, message } of this.#call) {
      if (this.#stop.signal.aborted) return;
      this.#take(response, message.length);
    }
  }

  /** The next stream knows none of the watches, and may reach a server of another version. */
  #queueAll(): void {
    if (this.#stop.signal.aborted) return;
    const earlier = this.#opened;
    this.#opened = Promise.withResolvers();
    earlier.resolve(this.#opened.promise);
    this.#echoesIds = false;
    this.#rejections.length = 0;
    for (const each of [this.#created, this.#requested, this.#queued]) each.clear();
    for (const watch of this.#members.keys()) {
      this.#members.set(watch, undefined);
      this.#queued.push(watch);
    }
  }

  /** Unless the server echoes IDs, only the order tells which request a response belongs to. */
  #createNext(): void {
    if (!this.#call.isOpen || this.#rejections.length > 0) return;
    while (this.#requested.size < (this.#echoesIds ? CREATES_IN_FLIGHT_MAX : 1)) {
      const watch = this.#queued.shift();
      if (watch === undefined) return;
      if (!this.#members.has(watch)) continue;
      const watchId = this.#nextId++;
      const { createRequest } = watch;
      this.#requested.set(watchId, watch);
      this.#call.write({
        createRequest: this.#options.choosesIds ? { ...createRequest, watchId } : createRequest,
      });
    }
  }

  #take(response: WatchResponse, bytes: number): void {
    const { watchId } = response;
    if (response.created) {
      const isRejected = response.canceled && response.cancelReason !== "";
      if (this.#requested.size === 0) return;
      if (this.#requested.has(watchId) || !(isRejected || watchId === NO_WATCH_ID)) {
        this.#wasCreated(response, bytes);
      } else this.#rejections.push(response);
      if (this.#rejections.length >= this.#requested.size) this.#rejectRequested();
      this.#createNext();
    } else if (watchId === NO_WATCH_ID) {
      for (const watch of [...this.#created.values()]) watch.push(response, bytes);
    } else {
      const watch = this.#created.get(watchId);
      if (response.canceled) this.#created.delete(watchId);
      // A server keeps the ID of a compacted watch until its client cancels it too, or closes the stream.
      const isCompacted = response.canceled && response.compactRevision > 0;
      if (watch !== undefined && isCompacted && this.#members.size > 1)
        this.#call.write({ cancelRequest: { watchId } });
      watch?.push(response, bytes);
    }
  }

  #wasCreated(response: WatchResponse, bytes: number): void {
    const { watchId } = response;
    this.#echoesIds = this.#options.choosesIds && this.#requested.has(watchId);
    const [oldest = watchId] = this.#requested.keys();
    const requestId = this.#echoesIds ? watchId : oldest;
    const watch = this.#requested.get(requestId);
    this.#requested.delete(requestId);
    if (watch === undefined || !this.#members.has(watch)) {
      return this.#call.write({ cancelRequest: { watchId } });
    }
    if (response.canceled) return this.#reject(watch, response);
    this.#members.set(watch, watchId);
    this.#created.set(watchId, watch);
    watch.push(response, bytes);
  }

  #rejectRequested(): void {
    const watches = [...this.#requested.values()];
    this.#requested.clear();
    for (const [at, response] of this.#rejections.splice(0).entries()) {
      const watch = watches[at];
      if (watch !== undefined && this.#members.has(watch)) this.#reject(watch, response);
    }
  }

  #reject(watch: SharedWatch, response: WatchResponse): void {
    const details = statusDetails(response.cancelReason);
    if (!this.#options.client.mayReopen({ details })) {
      return watch.push({ ...response, canceled: true }, 0);
    }
    this.remove(watch);
    this.#options.onStale(watch);
  }
}
