// SPDX-License-Identifier: Apache-2.0
// Short forms of the lease calls.

import {
  type LeaseGrantResponse,
  LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  type LeaseRevokeResponse,
  LeaseService,
  type LeaseTimeToLiveResponse,
} from "../../../../src/api/gen/etcdserverpb.ts";
import type { Init } from "../../../../src/api/message-codec.ts";
import type { CallOptions } from "../../../support/harness/grpc-client.ts";
import { text } from "./requests.ts";
import type { MemberCalls } from "./store.ts";

const answerWaitMs = 30_000;

export function grant(store: MemberCalls, TTL: number, ID = 0n): Promise<LeaseGrantResponse> {
  return store.client.unary(LeaseService.leaseGrant, { TTL, ID });
}

export function revoke(store: MemberCalls, ID: bigint): Promise<LeaseRevokeResponse> {
  return store.client.unary(LeaseService.leaseRevoke, { ID });
}

export function timeToLive(
  store: MemberCalls,
  ID: bigint,
  keys = false,
): Promise<LeaseTimeToLiveResponse> {
  return store.client.unary(LeaseService.leaseTimeToLive, { ID, keys });
}

/** The keys of a lease, sorted, since etcd returns them in any order. */
export async function keysOfLease(store: MemberCalls, id: bigint): Promise<(string | undefined)[]> {
  return (await timeToLive(store, id, true)).keys.map(text).sort();
}

export async function leaseIds(store: MemberCalls): Promise<bigint[]> {
  const { leases } = await store.client.unary(LeaseService.leaseLeases, {});
  return leases.map(({ ID }) => ID);
}

/** Revokes all leases, so that the next case starts without any. */
export async function revokeAll(store: MemberCalls): Promise<void> {
  for (const id of await leaseIds(store)) await revoke(store, id);
}

/** A keep-alive stream that returns its answers in order of arrival. */
export class KeepAliveStream {
  readonly #stream: ReturnType<typeof openStream>;
  readonly #received: LeaseKeepAliveResponse[] = [];
  #failure: Error | undefined;
  #wake: () => void = () => {};

  constructor(store: MemberCalls, options: CallOptions = {}) {
    this.#stream = openStream(store, options);
    this.#stream.on("data", (answer: LeaseKeepAliveResponse) => {
      this.#received.push(answer);
      this.#wake();
    });
    const end = (error: Error): void => {
      this.#failure ??= error;
      this.#wake();
    };
    this.#stream.on("error", end);
    this.#stream.on("end", () => end(new Error("the keep-alive stream ended")));
  }

  send(request: Init<LeaseKeepAliveRequest>): void {
    this.#stream.write(request);
  }

  /** Sends raw bytes instead of a request. */
  sendBytes(bytes: Uint8Array): void {
    this.#stream.write(bytes as Init<LeaseKeepAliveRequest>);
  }

  /** Renews one lease; returns the next answer. */
  renew(id: bigint): Promise<LeaseKeepAliveResponse> {
    this.send({ ID: id });
    return this.next();
  }

  async next(): Promise<LeaseKeepAliveResponse> {
    const late = AbortSignal.timeout(answerWaitMs);
    for (;;) {
      const answer = this.#received.shift();
      if (answer !== undefined) return answer;
      if (this.#failure !== undefined) throw this.#failure;
      await new Promise<void>((resolve, reject) => {
        this.#wake = resolve;
        late.addEventListener("abort", () => reject(new Error("no answer to a keep-alive")));
      });
    }
  }

  /** Ends the requests; resolves when the server has ended the stream too. */
  async finish(): Promise<void> {
    const ended = new Promise<void>((resolve, reject) => {
      this.#stream.once("status", ({ code, details }) => {
        if (code === 0) resolve();
        else reject(new Error(details));
      });
    });
    this.#stream.end();
    await ended;
  }

  close(): void {
    this.#stream.cancel();
  }
}

/** Passes raw bytes through unchanged. */
const requestOrBytes: typeof LeaseService.leaseKeepAlive.request = {
  ...LeaseKeepAliveRequest,
  encode: (request) =>
    request instanceof Uint8Array ? request : LeaseKeepAliveRequest.encode(request),
};

function openStream(store: MemberCalls, options: CallOptions) {
  return store.client.bidi({ ...LeaseService.leaseKeepAlive, request: requestOrBytes }, options);
}

export async function withKeepAlive<T>(
  store: MemberCalls,
  body: (stream: KeepAliveStream) => Promise<T>,
): Promise<T> {
  const stream = new KeepAliveStream(store);
  try {
    return await body(stream);
  } finally {
    stream.close();
  }
}
