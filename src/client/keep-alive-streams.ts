// SPDX-License-Identifier: Apache-2.0

import {
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseService,
} from "../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../api/rpc-errors.ts";
import type { Client, ResumableStream } from "./client.ts";
import { RpcError } from "./errors.ts";
import { WANTS_LEADER } from "./monitored-link.ts";
import type { CallOptions } from "./options.ts";

/** A successful or rejected renewal. */
export interface Renewal {
  readonly response: LeaseKeepAliveResponse;
  /** When the request was sent, by `performance.now()`. The lease lasts for its TTL from then. */
  readonly sentMs: number;
  /** When the request was sent, by `Date.now()`, which also advances while the machine is suspended. */
  readonly sentUnixMs: number;
}

interface Request {
  readonly result: PromiseWithResolvers<Renewal>;
  sentMs: number;
  sentUnixMs: number;
}

/** One LeaseKeepAlive RPC for any number of leases. */
export class KeepAliveStream {
  /** How many responses it has received. */
  responses = 0;
  /** Whether it takes new requests. */
  isCurrent = true;
  #stream: ResumableStream | undefined;
  readonly #stop = new AbortController();
  /** At most one for each lease, oldest first. */
  readonly #requests = new Map<bigint, Request>();

  constructor(client: Client, options: CallOptions) {
    this.#run(client, { ...options, signal: this.#stop.signal }).catch((error: unknown) =>
      this.#fail(client, error),
    );
  }

  /** @throws {RpcError} */
  renew(id: bigint): Promise<Renewal> {
    let request = this.#requests.get(id);
    if (request === undefined) {
      request = { result: Promise.withResolvers(), sentMs: 0, sentUnixMs: 0 };
      this.#requests.set(id, request);
      this.#send(id, request);
    }
    return request.result.promise;
  }

  /** The endpoint is late: later requests go elsewhere, but responses here still count. */
  retire(): void {
    if (this.#stream === undefined || !this.isCurrent) return;
    this.isCurrent = false;
    this.#stream.connection.suspect();
  }

  /** No response for this lease is needed from a retired stream any more. */
  forget(id: bigint): void {
    if (this.isCurrent) return;
    this.#requests.delete(id);
    if (this.#requests.size === 0) this.close();
  }

  close(): void {
    this.isCurrent = false;
    this.#stop.abort();
  }

  #send(ID: bigint, request: Request): void {
    request.sentMs = performance.now();
    request.sentUnixMs = Date.now();
    this.#stream?.write(LeaseKeepAliveRequest.encode({ ID }));
  }

  async #run(client: Client, options: CallOptions): Promise<void> {
    this.#stream = await client.resumableStream(LeaseService.leaseKeepAlive.path, options);
    for (const [id, request] of this.#requests) this.#send(id, request);
    for await (const message of this.#stream) {
      const response = LeaseKeepAliveResponse.decode(message);
      const request = this.#requests.get(response.ID);
      this.responses++;
      this.#requests.delete(response.ID);
      request?.result.resolve({ response, sentMs: request.sentMs, sentUnixMs: request.sentUnixMs });
      if (!this.isCurrent && this.#requests.size === 0) return;
    }
    throw new RpcError(GrpcCode.unavailable, "the keep-alive stream has ended");
  }

  /** A server handles requests in order, so only the oldest one can have caused the error. */
  #fail(client: Client, error: unknown): void {
    this.isCurrent = false;
    if (error instanceof RpcError) client.mayReopen(error);
    const isRejection = error instanceof RpcError && error.code === GrpcCode.permissionDenied;
    for (const [at, { result }] of [...this.#requests.values()].entries()) {
      result.reject(isRejection && at > 0 ? new BystanderError() : error);
    }
    this.#requests.clear();
  }
}

/** The stream failed because of another lease. */
export class BystanderError extends Error {
  override readonly name = "BystanderError";
}

/** The keep-alive stream that all leases of a client share. It does not keep the process alive. */
export class KeepAliveStreams {
  static readonly #ofClient = new WeakMap<Client, KeepAliveStreams>();
  readonly #client: Client;
  #current: KeepAliveStream | undefined;
  #users = 0;

  private constructor(client: Client) {
    this.#client = client;
  }

  /** Each call needs a `release`. */
  static acquire(client: Client): KeepAliveStreams {
    const streams = KeepAliveStreams.#ofClient.get(client) ?? new KeepAliveStreams(client);
    KeepAliveStreams.#ofClient.set(client, streams);
    streams.#users++;
    return streams;
  }

  get current(): KeepAliveStream {
    if (this.#current?.isCurrent !== true) {
      const options = { isBackground: true, metadata: WANTS_LEADER };
      this.#current = new KeepAliveStream(this.#client, options);
    }
    return this.#current;
  }

  release(): void {
    if (--this.#users === 0) this.#current?.close();
  }
}
