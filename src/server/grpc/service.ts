// SPDX-License-Identifier: Apache-2.0

import type { RpcError } from "../../api/rpc-errors.ts";
import type { Method, StreamHandler, UnaryCall, UnaryHandler } from "../h2/index.ts";

/** Unary handlers by gRPC path. */
export type UnaryMethods = ReadonlyMap<string, UnaryHandler>;

/** Methods of any kind by gRPC path. */
export type Methods = ReadonlyMap<string, Method>;

/** Unary methods among others. */
export function unary(methods: UnaryMethods): Methods {
  return new Map([...methods].map(([path, handler]) => [path, { kind: "unary", handler }]));
}

/** The same methods, with each handler wrapped by the function for its kind. */
export function wrapped(
  methods: Methods,
  wrapUnary: (path: string, handler: UnaryHandler) => UnaryHandler,
  wrapStream: (path: string, handler: StreamHandler) => StreamHandler,
): Methods {
  return new Map(
    [...methods].map(([path, method]) => [
      path,
      method.kind === "unary"
        ? { kind: "unary", handler: wrapUnary(path, method.handler) }
        : { kind: "stream", handler: wrapStream(path, method.handler) },
    ]),
  );
}

/** Ends a call with an error of the table. */
export function refuse(call: UnaryCall, error: RpcError): void {
  call.fail(error.code, error.message);
}
