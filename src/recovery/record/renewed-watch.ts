// SPDX-License-Identifier: Apache-2.0
//
// A watch of all keys, as a series of watches that each have a deadline.
//
// A client that is frozen stops reading its watch. When it wakes, etcd sends the backlog, and stops its
// writes while it reads that. With a deadline, the member has ended the watch long before.
//
// For example, watch A is opened at 0 s, and B at 10 s, when the cluster is at revision 500. Once A has
// delivered revision 500, it is canceled, and B continues. B began at the present, so no history is read.

import { WatchRequest, WatchService } from "../../api/gen/etcdserverpb.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import { type Client, statusDetails, WATCH_DEADLINE_MS } from "../../client/index.ts";
import { ZERO } from "./connect.ts";
import { type Revision, splitResponse } from "./watch-batch.ts";

/** Whole revisions, in ascending order. */
export interface Batch {
  readonly revisions: readonly Revision[];
  readonly bytes: number;
}

interface Watch {
  readonly sinceMs: number;
  /** The member's revision when it created the watch. */
  readonly revision: number;
  read(): Promise<Batch>;
  cancel(): void;
}

export class RenewedWatch {
  readonly #client: Client;
  readonly #clock: Clock;
  #received: number;
  #current: Watch | undefined;
  #next: Watch | undefined;

  /** Delivers the revisions from `firstRevision` on, until the client is closed. */
  constructor(client: Client, firstRevision: number, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
    this.#received = firstRevision - 1;
  }

  /** Rejects when the watch has ended without a successor. */
  async read(): Promise<Batch> {
    this.#current ??= await this.#open(this.#received + 1);
    for (;;) {
      const batch: Batch | undefined = await this.#current
        .read()
        .catch((error: unknown) => (this.#mayHandOver ? undefined : Promise.reject(error)));
      if (batch === undefined) {
        [this.#current, this.#next] = [this.#next ?? this.#current, undefined];
        continue;
      }
      const revisions = batch.revisions.filter(({ number }) => number > this.#received);
      this.#received = revisions.at(-1)?.number ?? this.#received;
      if (this.#mayHandOver) this.#current.cancel();
      if (revisions.length > 0) return { revisions, bytes: batch.bytes };
    }
  }

  /** To be called often, and not concurrently. */
  async renew(): Promise<void> {
    const current = this.#current;
    if (current === undefined || this.#next !== undefined) return;
    if (this.#clock.monotonicMs() - current.sinceMs < WATCH_DEADLINE_MS / 2) return;
    this.#next = await this.#open(0);
    if (this.#mayHandOver) current.cancel();
  }

  get #mayHandOver(): boolean {
    return this.#next !== undefined && this.#received >= this.#next.revision;
  }

  /** @param startRevision 0 for the present */
  async #open(startRevision: number, mayLogIn = true): Promise<Watch> {
    const sinceMs = this.#clock.monotonicMs();
    const options = { deadlineMs: Date.now() + WATCH_DEADLINE_MS };
    const stream = await this.#client.resumableStream(WatchService.watch.path, options);
    // No fragments: etcd 3.7 cuts them in quadratic time, and without them a response has whole revisions.
    stream.write(
      WatchRequest.encode({ createRequest: { key: ZERO, rangeEnd: ZERO, startRevision } }),
    );
    const messages = stream[Symbol.asyncIterator]();
    const next = async () => {
      const { done, value } = await messages.next();
      if (done) throw new Error("the member has ended the watch");
      const { rest, revisions } = splitResponse(value);
      return { ...rest, revisions, bytes: value.length };
    };
    const created = await next();
    if (created.canceled) {
      stream.cancel();
      const details = statusDetails(created.cancelReason);
      if (mayLogIn && this.#client.mayReopen({ details })) return this.#open(startRevision, false);
      throw new Error(`the member has rejected the watch: ${details}`);
    }
    const read = async (): Promise<Batch> => {
      const response = await next();
      if (!response.canceled) return response;
      const reason = response.cancelReason || `revision ${response.compactRevision} is compacted`;
      throw new Error(`the member has canceled the watch: ${reason}`);
    };
    return { sinceMs, revision: created.header?.revision ?? 0, read, cancel: stream.cancel };
  }
}
