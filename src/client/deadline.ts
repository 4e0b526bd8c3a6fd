// SPDX-License-Identifier: Apache-2.0

import { GrpcCode } from "../api/rpc-errors.ts";
import { TIMER_MS_MAX, timerDelay } from "../base/timer-delay.ts";
import { RpcError } from "./errors.ts";
import type { CallOptions } from "./options.ts";

/** Acts at a time; never if it is undefined or beyond the maximum of a timer. */
export function timerAt(
  deadlineMs: number | undefined,
  action: () => void,
): NodeJS.Timeout | undefined {
  if (deadlineMs === undefined || deadlineMs - Date.now() > TIMER_MS_MAX) return undefined;
  return setTimeout(action, Math.max(deadlineMs - Date.now(), 0));
}

/**
 * The result of `work`, or undefined after `delayMs` or when the signal aborts. Without work it is
 * a pause. Unless the call is in the background, the wait keeps the process alive.
 */
export function within<T>(
  delayMs: number,
  { signal, isBackground }: CallOptions,
  work?: Promise<T>,
): Promise<T | undefined> {
  const { promise, resolve, reject } = Promise.withResolvers<T | undefined>();
  const giveUp = (): void => resolve(undefined);
  const timer = setTimeout(giveUp, timerDelay(delayMs));
  if (isBackground === true) timer.unref();
  signal?.addEventListener("abort", giveUp);
  if (signal?.aborted === true) giveUp();
  work?.then(resolve, reject);
  return promise.finally(() => {
    clearTimeout(timer);
    signal?.removeEventListener("abort", giveUp);
  });
}

export function isOver(options: CallOptions): boolean {
  if (options.signal?.aborted === true) return true;
  return options.deadlineMs !== undefined && Date.now() >= options.deadlineMs;
}

/**
 * The error of a call after its deadline. If it was still waiting for a connection, `problem` is
 * the last connection error, empty if there was none.
 */
export function timeIsOver({ signal }: CallOptions, problem?: string): RpcError {
  const [code, reason] =
    signal?.aborted === true
      ? [GrpcCode.canceled, "context canceled"]
      : [GrpcCode.deadlineExceeded, "context deadline exceeded"];
  if (problem === undefined) return new RpcError(code, reason);
  const waiting = `${reason} while waiting for connections to become ready`;
  return new RpcError(code, problem === "" ? waiting : `latest balancer error: ${problem}`);
}
