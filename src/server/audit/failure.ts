// SPDX-License-Identifier: Apache-2.0

import { GrpcCode, type RpcError, rpcErrors } from "../../api/rpc-errors.ts";
import type { Result } from "../../core/audit/index.ts";
import { refusalStatus } from "../grpc/index.ts";

const textsOf = (errors: readonly RpcError[]): ReadonlySet<string> =>
  new Set(errors.map(({ message }) => message));

const FIXED = textsOf(Object.values(rpcErrors));
const DENIALS = textsOf([
  rpcErrors.permissionDenied,
  rpcErrors.invalidAuthToken,
  rpcErrors.userEmpty,
  rpcErrors.authFailed,
  rpcErrors.noPasswordUser,
  rpcErrors.authOldRevision,
]);
/** After these the entry may still commit. */
const UNDECIDED = textsOf([
  refusalStatus.timeout,
  refusalStatus.connectionLost,
  refusalStatus.leaderFailed,
  refusalStatus.stopped,
  refusalStatus.dropped,
]);

export function resultOf({ code, message }: RpcError): Result {
  const isDenial = code === GrpcCode.permissionDenied || code === GrpcCode.unauthenticated;
  if (isDenial || DENIALS.has(message)) return "denied";
  const isCutOff = code === GrpcCode.deadlineExceeded || code === GrpcCode.canceled;
  return isCutOff || UNDECIDED.has(message) ? "unknown" : "failed";
}

/** Other texts may quote the request, so they are replaced by the name of their code. */
export function safeText({ code, message }: RpcError): string {
  if (FIXED.has(message)) return message;
  return Object.entries(GrpcCode).find(([, value]) => value === code)?.[0] ?? "unknown";
}
