// SPDX-License-Identifier: Apache-2.0
//
// Which failed calls and streams are repeated (ADR 32).

import { REDIRECT_ERROR } from "../api/redirect-error.ts";
import { GrpcCode, rpcErrors } from "../api/rpc-errors.ts";
import { RpcError } from "./errors.ts";

export const ATTEMPTS_MAX = 100;
/** How long an error that ends a call waits for the search for another member. */
export const MEMBER_SEARCH_MS = 3000;

/** Why a member rejects calls that another member would serve. Such a call had no effect. */
export type MemberProblem = "leaderless" | "learner" | "stalled";

const MEMBER_PROBLEMS: ReadonlyMap<string, MemberProblem> = new Map([
  [rpcErrors.noLeader.message, "leaderless"],
  [rpcErrors.notSupportedForLearner.message, "learner"],
  [REDIRECT_ERROR.message, "stalled"],
]);

export function memberProblemOf(error: unknown): MemberProblem | undefined {
  return error instanceof RpcError ? MEMBER_PROBLEMS.get(error.details) : undefined;
}

/** Whether a member has rejected a call because it has no leader. */
export function isLeaderless(error: unknown): boolean {
  return memberProblemOf(error) === "leaderless";
}

/** What is known when an attempt has failed. */
export interface FailedAttempt {
  /** A read is any unary call that is harmless to send twice. */
  readonly kind: "write" | "read" | "stream";
  /** From 0. */
  readonly attempt: number;
  readonly hasDeadline: boolean;
  /** Whether a member has served this stream before. */
  readonly wasServed: boolean;
  readonly hasHealthyConnection: boolean;
  readonly hasOtherEndpoints: boolean;
}

/** Whether a call is sent again, or a stream is opened again, after this error. */
export function mayRepeat(error: RpcError, failed: FailedAttempt): boolean {
  const { kind, wasServed, hasHealthyConnection } = failed;
  const hasAttempts = failed.attempt + 1 < ATTEMPTS_MAX;
  switch (memberProblemOf(error)) {
    case "stalled":
      // etcd would let the call wait.
      return hasAttempts || failed.hasDeadline || kind === "stream";
    case "learner":
      // A member that has served the stream has joined its cluster again, and gets its vote soon.
      return wasServed || (hasAttempts && failed.hasOtherEndpoints);
    case "leaderless":
      // The caller has asked for this error, unless another member has a leader.
      if (kind === "stream") return hasHealthyConnection;
      return hasAttempts && (hasHealthyConnection || kind === "read");
    case undefined:
      if (kind === "stream") return isTransientForStream(error, wasServed);
      return hasAttempts && kind === "read" && TRANSIENT_FOR_READ.has(error.code);
  }
}

/** The last two mean that the server gave up before the caller's deadline. */
const TRANSIENT_FOR_READ: ReadonlySet<number> = new Set([
  GrpcCode.unavailable,
  GrpcCode.deadlineExceeded,
  GrpcCode.canceled,
]);

function isTransientForStream({ code, details }: RpcError, wasServed: boolean): boolean {
  if (details === rpcErrors.requestTooManyRequests.message) return wasServed;
  return code === GrpcCode.unavailable || code === GrpcCode.internal;
}

/** Whether an error, or undefined without one, ends a watch that has no other member to go to. */
export function isHalting(error: unknown, wasServed = false): boolean {
  if (!(error instanceof RpcError)) return error !== undefined;
  const alone = { hasHealthyConnection: false, hasOtherEndpoints: false };
  return !mayRepeat(error, { kind: "stream", attempt: 0, hasDeadline: false, wasServed, ...alone });
}
