// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { LogFormat } from "./log-encoding.ts";
import { LogOutputs, type StandardStreams } from "./log-outputs.ts";
import { type LogThreshold, ServerLogger } from "./logger.ts";
import type { LogRotation } from "./rotating-file.ts";

export interface LogSettings {
  readonly level: LogThreshold;
  readonly format: LogFormat;
  /** `stderr`, `stdout`, `systemd/journal` or file paths. */
  readonly outputs: readonly string[];
  readonly rotation?: LogRotation | undefined;
}

/** A logger with its outputs. */
export interface ServerLog {
  readonly logger: ServerLogger;
  /** Blocks until all lines are written, unless an output hangs. */
  flush(): void;
  /** Flushes too. */
  close(): void;
}

/** Opens the log of a server; rejects with a `LogOutputError`. */
export async function openServerLog(
  settings: LogSettings,
  streams: StandardStreams,
  clock: Clock,
): Promise<ServerLog> {
  const outputs = await LogOutputs.open(settings.outputs, streams, settings.rotation);
  const { level, format } = settings;
  const lost = (): number => outputs.dropped;
  const logger = new ServerLogger({ level, format, sinks: outputs.sinks, lost, clock });
  return { logger, flush: () => outputs.flush(), close: () => outputs.close() };
}
