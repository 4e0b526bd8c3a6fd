// SPDX-License-Identifier: Apache-2.0

import { type WatchRequest, WatchResponse, WatchService } from "../api/gen/etcdserverpb.ts";
import type { Init } from "../api/message-codec.ts";
import { GrpcCode, rpcErrors } from "../api/rpc-errors.ts";
import type { Client } from "./client.ts";
import { within } from "./deadline.ts";
import { RpcError, statusDetails } from "./errors.ts";
import { isLeaderless } from "./monitored-link.ts";
import type { CallOptions } from "./options.ts";

// A stream that breaks before its first answer is opened again without a limit: a watch waits for
// its cluster. This pause prevents a busy loop.
export const WATCH_REOPEN_PAUSE_MS = 100;

/** Answers of one watch, in order, until the stream is closed. */
export class WatchStream implements AsyncIterable<WatchResponse> {
  readonly #client: Client;
  readonly #request: Init<WatchRequest>;
  readonly #options: CallOptions;

  constructor(client: Client, request: Init<WatchRequest>, options: CallOptions = {}) {
    this.#client = client;
    this.#request = request;
    this.#options = options;
  }

  /** @throws {RpcError} when the server ends the stream */
  async *[Symbol.asyncIterator](): AsyncGenerator<WatchResponse> {
    let startRevision = this.#request.createRequest?.startRevision ?? 0;
    let wasServed = false;
    for (;;) {
      try {
        for await (const response of this.#open(startRevision)) {
          startRevision = nextRevision(response, startRevision);
          wasServed = true;
          yield response;
        }
      } catch (error) {
        if (!mayResume(this.#client, error, wasServed)) throw error;
      }
      await within(WATCH_REOPEN_PAUSE_MS, this.#options);
    }
  }

  async *#open(startRevision: number): AsyncGenerator<WatchResponse> {
    const stream = await this.#client.resumableStream(WatchService.watch.path, this.#options);
    const createRequest = { ...this.#request.createRequest, startRevision };
    stream.write(WatchService.watch.request.encode({ createRequest }));
    try {
      for await (const message of stream) {
        yield watchAnswer(this.#client, message);
      }
    } finally {
      stream.cancel();
    }
  }
}

/** @throws {RpcError} if a new stream may bring another answer */
function watchAnswer(client: Client, message: Uint8Array): WatchResponse {
  const answer = WatchResponse.decode(message);
  const details = statusDetails(answer.cancelReason);
  if (!answer.canceled || !client.mayReopen({ details })) return answer;
  throw new RpcError(GrpcCode.unavailable, details);
}

/** Whether watches continue on a new stream after this error, or undefined without one. */
export function mayResume(client: Client, error: unknown, wasServed: boolean): boolean {
  if (isLeaderless(error)) return client.hasHealthyEndpoint;
  if (error instanceof RpcError && client.mayReopen(error)) return true;
  return !isHalting(error, wasServed);
}

/**
 * Whether an error, or undefined without one, ends the watch and not just the connection. A member that
 * has served it and is a learner now has joined its cluster again, and gets its vote soon.
 */
export function isHalting(error: unknown, wasServed = false): boolean {
  if (error === undefined) return false;
  if (!(error instanceof RpcError) || error.details === rpcErrors.noLeader.message) return true;
  if (wasServed && error.details === rpcErrors.notSupportedForLearner.message) return false;
  return error.code !== GrpcCode.unavailable && error.code !== GrpcCode.internal;
}

/**
 * Where to continue if the stream breaks after this answer. Earlier fragments of an answer do not
 * count: later ones still belong to the same revision.
 */
export function nextRevision(response: WatchResponse, startRevision: number): number {
  if (response.canceled || response.fragment) return startRevision;
  // After a part of the history, the header has the newest revision, not the end of that part.
  const last = response.events.at(-1)?.kv?.modRevision;
  if (last !== undefined) return last + 1;
  // The created response has the current revision, which matters only to a watch that starts now.
  const told = !response.created || startRevision === 0;
  const revision = response.header?.revision ?? 0;
  // A member that lags behind must not move the position back.
  return told && revision > 0 ? Math.max(revision + 1, startRevision) : startRevision;
}
