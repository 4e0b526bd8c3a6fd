// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../../base/contracts/clock.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import { errorText } from "../../../base/error-text.ts";

const CALLER = "assembly/logs/lock-log.ts";
const INTERVAL_MS = 60_000;

/** Returns a function that warns, at most once a minute, of a key that may block a lock (ADR 70). */
export function failedCleanupLog(clock: Pick<Clock, "monotonicMs">, logger: Logger) {
  let nextMs = Number.NEGATIVE_INFINITY;
  return (peerAddress: string, error: unknown): void => {
    if (clock.monotonicMs() < nextMs) return;
    nextMs = clock.monotonicMs() + INTERVAL_MS;
    logger.log("warn", CALLER, "the key of a failed Lock or Campaign may block its queue", {
      "remote-addr": peerAddress,
      error: errorText(error),
      fix: "that client must repeat the call with the same lease, or revoke the lease",
    });
  };
}
