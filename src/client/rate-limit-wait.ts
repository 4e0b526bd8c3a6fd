// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { RpcError } from "./errors.ts";
import type { CallOptions } from "./options.ts";

const RATE_LIMITED = /^etcdx: rate limit exceeded .*: retry in (\d+) ms$/s;
/** One call gives up after waiting this long. */
const WAIT_MS_MAX = 10 * 60_000;

/** Repeats a call that a rate limit rejects, which has had no effect. Waiting extends its deadline. */
export async function withinRateLimits<T>(
  options: CallOptions,
  call: (options: CallOptions) => Promise<T>,
): Promise<T> {
  const startMs = Date.now();
  for (;;) {
    const waitedMs = Date.now() - startMs;
    const { deadlineMs, signal } = options;
    try {
      return await call(
        deadlineMs === undefined ? options : { ...options, deadlineMs: deadlineMs + waitedMs },
      );
    } catch (error) {
      const pauseMs = Number(
        error instanceof RpcError ? RATE_LIMITED.exec(error.details)?.[1] : undefined,
      );
      if (Number.isNaN(pauseMs) || waitedMs + pauseMs > WAIT_MS_MAX) throw error;
      await delay(pauseMs, undefined, { signal });
    }
  }
}
