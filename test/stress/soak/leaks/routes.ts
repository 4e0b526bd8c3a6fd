// SPDX-License-Identifier: Apache-2.0
//
// The same calls through gRPC, the JSON gateway and the gRPC proxy.

import { once } from "node:events";
import { Agent, request as httpRequest } from "node:http";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import type { Init, MethodDescriptor } from "../../../../src/api/message-codec.ts";
import type { GrpcClient } from "../../../support/harness/grpc-client.ts";
import type { Address } from "./connections.ts";
import type { Stage } from "./stage.ts";

/** "follower" is gRPC at a member that forwards to the leader. */
export type RouteName = "grpc" | "json" | "proxy" | "follower";

/** JSON has strings for numbers and bytes, and omits zeros. */
type Fields<R> = { readonly [Name in keyof R]?: unknown };

interface Stream<Q, R> {
  /** Only gRPC sends further requests. */
  send?(request: Init<Q>): void;
  next(): Promise<Fields<R>>;
  abort(): void;
}

export interface Route {
  call<Q, R>(
    method: MethodDescriptor<Q, R>,
    request: Init<Q>,
    options?: { readonly metadata?: Record<string, string>; readonly signal?: AbortSignal },
  ): Promise<Fields<R>>;
  open<Q, R>(method: MethodDescriptor<Q, R>, request: Init<Q>): Promise<Stream<Q, R>>;
}

const JSON_PATHS: Readonly<Record<string, string>> = {
  Authenticate: "auth/authenticate",
  DeleteRange: "kv/deleterange",
  LeaseGrant: "lease/grant",
  LeaseKeepAlive: "lease/keepalive",
  LeaseRevoke: "lease/revoke",
  Lock: "lock/lock",
  Put: "kv/put",
  Range: "kv/range",
  Txn: "kv/txn",
  Unlock: "lock/unlock",
  Watch: "watch",
};

function grpcRoute(client: GrpcClient): Route {
  return {
    call: (method, request, options) => client.unary(method, request, options),
    open: async (method, request) => {
      // Cancellation is reported as an error. `next` rejects with any earlier one.
      const stream = client.bidi(method).on("error", () => {});
      const responses = stream[Symbol.asyncIterator]();
      stream.write(request);
      return {
        send: (next) => stream.write(next),
        next: async () => (await responses.next()).value,
        abort: () => stream.cancel(),
      };
    },
  };
}

function jsonValue(this: Record<string, unknown>, name: string): unknown {
  const value = this[name];
  if (Buffer.isBuffer(value)) return value.toString("base64");
  return typeof value === "bigint" ? String(value) : value;
}

function jsonRoute({ port }: Address, agent: Agent): Route {
  const post = async (method: string, body: unknown, options: object = {}) => {
    const path = `/v3/${JSON_PATHS[method.split("/")[2] ?? ""]}`;
    const request = httpRequest({
      host: "127.0.0.1",
      port,
      path,
      method: "POST",
      agent,
      ...options,
    });
    const [response] = await once(request.end(JSON.stringify(body, jsonValue)), "response");
    if (response.statusCode !== 200) throw new Error(await text(response));
    return response;
  };
  return {
    call: async ({ path }, request, { metadata, signal } = {}) =>
      JSON.parse(await text(await post(path, request, { headers: metadata, signal }))),
    open: async ({ path }, request) => {
      const response = await post(path, request);
      const lines = createInterface(response)
        .on("error", () => {})
        [Symbol.asyncIterator]();
      return {
        next: async () => JSON.parse((await lines.next()).value ?? "").result,
        abort: () => response.destroy(),
      };
    },
  };
}

/** Starts the processes of a route, and returns the address for its clients. */
export async function startServers(
  stage: Stage,
  name: RouteName,
  args: readonly string[] = [],
): Promise<Address> {
  await stage.start(name === "follower" ? 2 : 1, { args });
  return name === "proxy" ? stage.startProxy() : stage.address(name === "follower" ? 1 : 0);
}

export async function startRoute(
  stage: Stage,
  name: RouteName,
  args: readonly string[] = [],
): Promise<Route> {
  const address = await startServers(stage, name, args);
  if (name !== "json") return grpcRoute(stage.connect(address));
  // The same number of connections is open at each sample.
  const agent = new Agent({ keepAlive: true, maxFreeSockets: 1 });
  stage.cleanup.defer(() => agent.destroy());
  return jsonRoute(address, agent);
}
