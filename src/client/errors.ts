// SPDX-License-Identifier: Apache-2.0

import { GrpcCode, rpcErrors } from "../api/rpc-errors.ts";

const codeNames: Readonly<Record<number, string>> = {
  0: "OK",
  1: "Canceled",
  2: "Unknown",
  3: "InvalidArgument",
  4: "DeadlineExceeded",
  5: "NotFound",
  6: "AlreadyExists",
  7: "PermissionDenied",
  8: "ResourceExhausted",
  9: "FailedPrecondition",
  10: "Aborted",
  11: "OutOfRange",
  12: "Unimplemented",
  13: "Internal",
  14: "Unavailable",
  15: "DataLoss",
  16: "Unauthenticated",
};

// Texts of the error table that etcd's clients do not convert back to errors of their own.
const unmapped: ReadonlySet<string> = new Set([
  rpcErrors.invalidClientAPIVersion.message,
  rpcErrors.watchCanceled.message,
  rpcErrors.noPasswordUser.message,
  "etcdserver: permission not given",
  "etcdserver: request timed out, waiting for the applied index took too long",
  "etcdserver: request canceled",
  "etcdserver: context deadline exceeded",
]);

const knownTexts: ReadonlySet<string> = new Set(
  Object.values(rpcErrors)
    .map((error) => error.message)
    .filter((message) => !unmapped.has(message)),
);

/**
 * A failed call: the gRPC code and text. `message` is the text printed by etcd's tools: only the
 * text for errors of etcd, `context deadline exceeded` after the deadline, otherwise the whole
 * status.
 */
export class RpcError extends Error {
  override readonly name = "RpcError";
  readonly code: number;
  /** Text of the status. */
  readonly details: string;

  constructor(code: number, details: string, options?: ErrorOptions) {
    super(describe(code, details), options);
    this.code = code;
    this.details = details;
  }

  /** Whether the text is in etcd's error table. */
  get isEtcdError(): boolean {
    return knownTexts.has(this.details);
  }
}

function describe(code: number, details: string): string {
  if (knownTexts.has(details)) return details;
  if (code === GrpcCode.deadlineExceeded) return "context deadline exceeded";
  if (code === GrpcCode.canceled) return "context canceled";
  return statusText(code, details);
}

/** The whole status in one line. */
export function statusText(code: number, details: string): string {
  return `rpc error: code = ${codeNames[code] ?? `Code(${code})`} desc = ${details}`;
}

/** Removes the code that `statusText` writes in front of a text. */
export function statusDetails(text: string): string {
  return text.replace(/^rpc error: code = \w+ desc = /, "");
}

/** Whether the server has returned this one of `rpcErrors`. */
export function isRpcError(error: unknown, known: { readonly message: string }): boolean {
  return error instanceof RpcError && error.details === known.message;
}

/** The end of a wait that cannot succeed. It has the code of the timeout that would have followed. */
export class HopelessError extends RpcError {
  constructor(reason: string) {
    super(GrpcCode.deadlineExceeded, reason);
    this.message = reason;
  }
}

/** Invalid client options. */
export class ClientOptionsError extends Error {
  override readonly name = "ClientOptionsError";
}

/** A watch that the server did not create; the message is the server's reason. */
export class WatchRefusedError extends Error {
  override readonly name = "WatchRefusedError";
}

/** The error for a message above the send limit; undefined below it. */
export function sizeProblem(message: Uint8Array, bytesMax: number): RpcError | undefined {
  if (message.length <= bytesMax) return undefined;
  const details = `trying to send message larger than max (${message.length} vs. ${bytesMax})`;
  return new RpcError(GrpcCode.resourceExhausted, details);
}
