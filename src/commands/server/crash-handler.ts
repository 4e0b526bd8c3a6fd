// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { errorCode } from "../../base/system-error.ts";

const CALLER = "server/crash-handler.ts";
/** Node's own exit code for an exception that nobody caught. */
const EXIT_CODE = 1;
/** The code of a `CorruptionError`; importing that class would load the store for `--help`. */
const STORE_CORRUPT = "ERR_STORE_CORRUPT";

/** The part of `process` that this needs, so that tests can replace it. */
export interface EscapeTarget {
  on(event: "uncaughtException", listener: (error: unknown) => void): unknown;
  off(event: "uncaughtException", listener: (error: unknown) => void): unknown;
  exit(code: number): unknown;
}

/**
 * An exception that nobody caught, or a promise that failed unheard, still ends the process: the
 * state behind it is unknown. But its cause becomes the last line of the log, wherever that goes.
 */
export function installCrashHandler(target: EscapeTarget, logger: Logger): { release(): void } {
  const end = (error: unknown): void => {
    const { stack: stacktrace = undefined, cause = undefined } =
      error instanceof Error ? error : {};
    // Corruption ends the entry that has met it in this way, after the member has reported it.
    if (error instanceof Error && "report" in error && typeof error.report === "string") {
      logger.log("fatal", CALLER, "server failed", { error: error.report });
    } else {
      logger.log("fatal", CALLER, "server failed: unhandled error", {
        error: errorText(error),
        cause: cause === undefined ? undefined : errorText(cause),
        stacktrace,
      });
    }
    target.exit(EXIT_CODE);
  };
  const onError = (error: unknown): void => {
    // The store has already stopped the member, whose last line names the file and the remedy.
    if (errorCode(error) === STORE_CORRUPT) setImmediate(end, error);
    else end(error);
  };
  target.on("uncaughtException", onError);
  return { release: () => target.off("uncaughtException", onError) };
}
