// SPDX-License-Identifier: Apache-2.0

import type { WatchCreateRequest, WatchResponse } from "../api/gen/etcdserverpb.ts";
import type { Init } from "../api/message-codec.ts";
import { Fifo } from "../base/fifo.ts";
import { nextRevision } from "./resuming-watch-call.ts";

/** A watch with more unread bytes is suspended until its consumer has caught up. */
const UNREAD_BYTES_MAX = 4 * 1024 * 1024;
/** Memory of a decoded response in addition to its encoded size. */
const RESPONSE_OVERHEAD_BYTES = 400;

/** The stream that serves a watch. */
export interface WatchCarrier {
  remove(watch: SharedWatch): void;
}

/**
 * One watch on a shared stream: its position and its unread responses. A slow consumer does not
 * hold up the stream: its watch is canceled on the server, and created again at its position.
 */
export class SharedWatch implements AsyncIterable<WatchResponse> {
  /** Resolves when the server has created the watch, or the watch has ended. */
  readonly started: Promise<void>;
  /** Called when no more responses will arrive. */
  onEnd: (() => void) | undefined;
  carrier: WatchCarrier | undefined;
  readonly #request: Init<WatchCreateRequest>;
  readonly #resume: (watch: SharedWatch) => void;
  readonly #start = Promise.withResolvers<void>();
  readonly #unread = new Fifo<{ readonly response: WatchResponse; readonly bytes: number }>();
  #unreadBytes = 0;
  #startRevision: number;
  #isSuspended = false;
  #end: { readonly error: unknown } | undefined;
  #arrival = Promise.withResolvers<void>();

  /** @param resume puts the watch on a stream again after it was suspended */
  constructor(request: Init<WatchCreateRequest>, resume: (watch: SharedWatch) => void) {
    this.#request = request;
    this.#resume = resume;
    this.started = this.#start.promise;
    this.#startRevision = request.startRevision ?? 0;
  }

  /** The request that continues the watch. */
  get createRequest(): Init<WatchCreateRequest> {
    return { ...this.#request, startRevision: this.#startRevision };
  }

  push(response: WatchResponse, encodedBytes: number): void {
    const bytes = encodedBytes + RESPONSE_OVERHEAD_BYTES;
    this.#startRevision = nextRevision(response, this.#startRevision);
    this.#unread.push({ response, bytes });
    this.#unreadBytes += bytes;
    this.#arrival.resolve();
    if (response.created) this.#start.resolve();
    if (response.canceled) return this.end(undefined);
    if (this.#unreadBytes <= UNREAD_BYTES_MAX || response.fragment) return;
    // One large response alone is no sign of a slow consumer.
    if (this.#unread.length === 1) return;
    this.#isSuspended = true;
    this.carrier?.remove(this);
  }

  /** There are no further events before `revision`. */
  resumeAt(revision: number): void {
    this.#startRevision = Math.max(this.#startRevision, revision);
  }

  /** The consumer gets the error after the unread responses. */
  end(error: unknown): void {
    this.#end ??= { error };
    this.carrier?.remove(this);
    this.#start.resolve();
    this.onEnd?.();
    this.#arrival.resolve();
  }

  /** The consumer gets the error next. */
  abort(error: unknown): void {
    this.#unread.clear();
    this.#end = { error };
    this.end(error);
  }

  /** Leaving the loop cancels the watch. */
  async *[Symbol.asyncIterator](): AsyncGenerator<WatchResponse> {
    try {
      for (;;) {
        const next = this.#unread.shift();
        if (next !== undefined) {
          this.#unreadBytes -= next.bytes;
          yield next.response;
        } else if (this.#end !== undefined) {
          if (this.#end.error !== undefined) throw this.#end.error;
          return;
        } else {
          this.#arrival = Promise.withResolvers();
          if (this.#isSuspended) this.#resume(this);
          this.#isSuspended = false;
          await this.#arrival.promise;
        }
      }
    } finally {
      this.end(undefined);
    }
  }
}
