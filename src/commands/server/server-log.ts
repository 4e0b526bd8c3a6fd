// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import { systemErrorText } from "../../base/system-error.ts";
import { systemClock } from "../../platform/system-clock.ts";
import type { ConfigLine, LoggingConfig } from "../../server/config/index.ts";
import {
  JOURNAL,
  JOURNAL_SOCKET,
  LogOutputError,
  openServerLog,
  type ServerLog,
  type StandardStreams,
} from "../../server/observe/index.ts";

const CALLER = "server/server-log.ts";
const EARLY = { level: "info", format: "json", outputs: ["stderr"] } as const;

export interface StartLog extends ServerLog {
  /** For messages before the logging options are known. */
  readonly early: Logger;
}

/** Opens the log; on failure, prints the reason to standard error and returns undefined. */
export async function openStartLog(
  logging: LoggingConfig | undefined,
  streams: StandardStreams,
  lines: readonly ConfigLine[],
): Promise<StartLog | undefined> {
  const early = await openServerLog(EARLY, { ...streams, dataDir: undefined }, systemClock);
  if (logging === undefined) return { ...early, early: early.logger };
  try {
    const log = await openServerLog(logging, streams, systemClock);
    const close = (): void => {
      early.close();
      log.close();
    };
    return { ...log, close, early: logging.format === "short" ? log.logger : early.logger };
  } catch (error) {
    if (!(error instanceof LogOutputError)) throw error;
    const running = lines.find((line) => line.message === "Running: ");
    early.logger.log("info", CALLER, "Running: ", running?.fields ?? {});
    const level = streams.identifier === "etcd" ? "warn" : "fatal";
    early.logger.log(level, CALLER, "failed to verify flags", { error: reasonOf(error) });
    early.close();
    return undefined;
  }
}

function reasonOf({ output, cause }: LogOutputError): string {
  const reason = systemErrorText(cause);
  return output === JOURNAL
    ? `can't find journal (dial unix ${JOURNAL_SOCKET}: connect: ${reason})`
    : `open sink "${output}": open ${output}: ${reason}`;
}
