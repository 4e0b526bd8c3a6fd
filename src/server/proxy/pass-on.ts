// SPDX-License-Identifier: Apache-2.0

import { GrpcCode } from "../../api/rpc-errors.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import { errorText } from "../../base/error-text.ts";
import {
  type CallOptions,
  type Connection,
  type MessageStream,
  RpcError,
} from "../../client/index.ts";
import { malformedRequest } from "../grpc/malformed.ts";
import { refuse } from "../grpc/service.ts";
import { singleRequest } from "../grpc/single-request.ts";
import type { Method, StreamCall, StreamHandler, UnaryCall } from "../h2/index.ts";
import { optionsFor } from "./caller.ts";
import type { ClusterLink } from "./cluster-link.ts";

/** The common parts of the proxy's services. */
export interface ProxyDependencies {
  readonly link: ClusterLink;
  readonly clock: Clock;
}

/** Responds to a call with the result of the work, or with the status that it throws. */
export function answer(
  call: UnaryCall,
  clock: Clock,
  work: (options: CallOptions) => Promise<Uint8Array>,
): void {
  const stop = new AbortController();
  call.onCancel(() => stop.abort());
  work(optionsFor(call, clock, stop.signal)).then(
    (response) => call.respond(response),
    (error: unknown) => fail(call, error),
  );
}

/** Closes a call with the cluster's status. */
export function fail(call: UnaryCall | StreamCall, error: unknown): void {
  if (error instanceof RpcError) call.fail(error.code || GrpcCode.unknown, error.details);
  else call.fail(GrpcCode.internal, `etcdx: ${errorText(error)}`);
}

/** Changes the encoded messages of a method on their way. The request is borrowed, and the result must not be. */
export interface Rewrite {
  readonly request: (message: Uint8Array) => Uint8Array;
  readonly response: (message: Uint8Array) => Uint8Array;
}

const UNCHANGED: Rewrite = {
  request: (message) => Uint8Array.from(message),
  response: (message) => message,
};

/** A method with one request and one response from the cluster. */
export function passOn(
  { link, clock }: ProxyDependencies,
  path: string,
  rewrite = UNCHANGED,
): Method {
  return {
    kind: "unary",
    handler: (call, message) => {
      let request: Uint8Array;
      try {
        request = rewrite.request(message);
      } catch (error) {
        return refuse(call, malformedRequest(error));
      }
      answer(call, clock, (options) => link.call(path, request, options).then(rewrite.response));
    },
  };
}

/** Writes the messages of a stream, no faster than the client accepts them. */
export class Relay {
  readonly #call: StreamCall;
  readonly #rewrite: Rewrite["response"];
  #room = Promise.withResolvers<void>();

  constructor(call: StreamCall, rewrite = UNCHANGED.response) {
    this.#call = call;
    this.#rewrite = rewrite;
  }

  drained(): void {
    this.#room.resolve();
  }

  async run(stream: MessageStream, answered?: (message: Uint8Array) => void): Promise<void> {
    try {
      for await (const message of stream) {
        this.#room = Promise.withResolvers();
        if (!this.#call.write(this.#rewrite(message)) && !this.#call.ended)
          await this.#room.promise;
        answered?.(message);
      }
    } finally {
      stream.cancel();
    }
  }
}

/** A method with one request, and a stream of responses from the cluster. */
export function passOnStream(
  { link, clock }: ProxyDependencies,
  path: string,
  rewrite = UNCHANGED,
): Method {
  const handler: StreamHandler = (call) => {
    const stop = new AbortController();
    const options = optionsFor(call, clock, stop.signal);
    const relay = new Relay(call, rewrite.response);
    let request: Uint8Array = new Uint8Array(0);
    return singleRequest(call, {
      read: (message) => {
        request = rewrite.request(message);
      },
      begin: () => {
        const ask = (connection: Connection): Promise<void> =>
          relay.run(connection.serverStream(path, request, options));
        link.stream(options, ask).then(
          () => call.end(),
          (error: unknown) => fail(call, error),
        );
      },
      onCancel: () => {
        stop.abort();
        relay.drained();
      },
      onDrain: () => relay.drained(),
    });
  };
  return { kind: "stream", handler };
}
