// SPDX-License-Identifier: Apache-2.0

import { GrpcCode, rpcErrors } from "../../api/rpc-errors.ts";
import { CLOSED, RpcError } from "../../client/index.ts";

/** Base class of the errors of calls. `cause` is the `RpcError` with the server's status. */
export class EtcdError extends Error {
  override readonly name: string = "EtcdError";
}

/** No response within the timeout. A write may still have been applied. */
export class TimeoutError extends EtcdError {
  override readonly name = "TimeoutError";
}

/** No member is reachable, or the cluster has no leader. A write may still have been applied. */
export class UnavailableError extends EtcdError {
  override readonly name = "UnavailableError";
}

/** The requested revision has been compacted, or a restore has removed the position of a watch. */
export class CompactedError extends EtcdError {
  override readonly name = "CompactedError";
  /** The oldest revision that can still be watched; 0 if the server did not report it. */
  readonly oldest: number;

  /** @internal */
  constructor(message: string, oldest = 0, options?: ErrorOptions) {
    super(message, options);
    this.oldest = oldest;
  }
}

/** The user's roles do not permit the call. */
export class PermissionError extends EtcdError {
  override readonly name = "PermissionError";
}

/** Authentication is required, or the user name or password is wrong. */
export class LoginError extends EtcdError {
  override readonly name = "LoginError";
}

/** The lease, user, role or member does not exist. */
export class NotFoundError extends EtcdError {
  override readonly name = "NotFoundError";
}

/** The lease, user, role or member already exists. */
export class ExistsError extends EtcdError {
  override readonly name = "ExistsError";
}

/** The database has reached its space quota. */
export class QuotaExceededError extends EtcdError {
  override readonly name = "QuotaExceededError";
}

/** `transact` gave up: every attempt conflicted with a concurrent write. */
export class ConflictError extends EtcdError {
  override readonly name = "ConflictError";
}

/** A lease, lock or leadership was lost or released. */
export class LeaseLostError extends EtcdError {
  override readonly name = "LeaseLostError";
}

/** The client was closed. */
export class ClosedError extends EtcdError {
  override readonly name = "ClosedError";
}

type ErrorClass = new (message: string, options: ErrorOptions) => EtcdError;

class Compacted extends CompactedError {
  constructor(message: string, options: ErrorOptions) {
    super(message, 0, options);
  }
}

const classes: readonly (readonly [ErrorClass, readonly { readonly message: string }[]])[] = [
  [Compacted, [rpcErrors.compacted]],
  [QuotaExceededError, [rpcErrors.noSpace]],
  [PermissionError, [rpcErrors.permissionDenied]],
  [
    LoginError,
    [
      rpcErrors.authFailed,
      rpcErrors.invalidAuthToken,
      rpcErrors.userEmpty,
      rpcErrors.noPasswordUser,
    ],
  ],
  [
    NotFoundError,
    [
      rpcErrors.leaseNotFound,
      rpcErrors.userNotFound,
      rpcErrors.roleNotFound,
      rpcErrors.memberNotFound,
      rpcErrors.roleNotGranted,
      rpcErrors.permissionNotGranted,
    ],
  ],
  [
    ExistsError,
    [
      rpcErrors.leaseExist,
      rpcErrors.userAlreadyExist,
      rpcErrors.roleAlreadyExist,
      rpcErrors.memberExist,
      rpcErrors.peerURLExist,
    ],
  ],
  [ClosedError, [{ message: CLOSED }]],
];
const classOf = new Map(
  classes.flatMap(([kind, errors]) => errors.map(({ message }) => [message, kind] as const)),
);

/** The reason within the words of Go's gRPC library. */
const UNREACHED =
  /^latest balancer error: (?:connection error: desc = "transport: (?:Error while dialing: dial \w+ )?)?(.*?)"?$/s;

const TRANSIENT: ReadonlySet<number> = new Set([
  GrpcCode.unavailable,
  GrpcCode.deadlineExceeded,
  GrpcCode.internal,
  GrpcCode.unknown,
]);

/** Whether the same call may succeed later: the cluster is unavailable or overloaded. */
export function isTransient(error: unknown): boolean {
  const status = error instanceof EtcdError ? error.cause : error;
  if (!(status instanceof RpcError)) return false;
  return TRANSIENT.has(status.code) || status.details === rpcErrors.requestTooManyRequests.message;
}

/** Converts an `RpcError` to an `EtcdError`; anything else is returned unchanged. */
export function explained(error: unknown, signal?: AbortSignal): unknown {
  if (!(error instanceof RpcError)) return error;
  const { code, details } = error;
  const options = { cause: error };
  const Known = classOf.get(details);
  if (Known === ClosedError) return new ClosedError("the client is closed", options);
  const text = details.replace(/^etcdserver: (mvcc: )?/, "");
  if (Known !== undefined) return new Known(text, options);
  if (signal?.aborted === true) return signal.reason;
  const [, problem] = UNREACHED.exec(details) ?? [];
  if (problem !== undefined) {
    const source = problem.includes("connect handshake") ? " (from the proxy in HTTPS_PROXY)" : "";
    return new UnavailableError(`no member can be reached: ${problem}${source}`, options);
  }
  if (code === GrpcCode.unavailable) return new UnavailableError(text, options);
  if (code === GrpcCode.deadlineExceeded) {
    return new TimeoutError("no response in time (`timeoutMs` sets the limit)", options);
  }
  return new EtcdError(text, options);
}
