// SPDX-License-Identifier: Apache-2.0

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
} from "../../server/telemetry/index.ts";

const CALLER = "server/server-log.ts";
/** For messages from before the logging options were known. */
const EARLY = { level: "info", format: "json", outputs: ["stderr"] } as const;

/**
 * Opens the log, and writes the lines of the configuration. On failure, prints the reason to standard
 * error and returns undefined.
 */
export async function openStartLog(
  logging: LoggingConfig | undefined,
  streams: StandardStreams,
  lines: readonly ConfigLine[],
): Promise<ServerLog | undefined> {
  const isEarly = (line: ConfigLine): boolean => line.early && logging?.format !== "short";
  const earlyLines = lines.filter(isEarly);
  // With a data directory, it may start a process.
  const dataDir = earlyLines.length > 0 ? streams.dataDir : undefined;
  const early = await openServerLog(EARLY, { ...streams, dataDir }, systemClock);
  if (logging === undefined) return write(early, lines);
  try {
    const log = await openServerLog(logging, streams, systemClock);
    write(early, earlyLines).close();
    return write(
      log,
      lines.filter((line) => !isEarly(line)),
    );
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

function write(log: ServerLog, lines: readonly ConfigLine[]): ServerLog {
  for (const { level, caller, message, fields } of lines)
    log.logger.log(level, caller, message, fields);
  return log;
}

function reasonOf({ output, cause }: LogOutputError): string {
  const reason = systemErrorText(cause);
  return output === JOURNAL
    ? `can't find journal (dial unix ${JOURNAL_SOCKET}: connect: ${reason})`
    : `open sink "${output}": open ${output}: ${reason}`;
}
