// SPDX-License-Identifier: Apache-2.0

import type { LogLevel } from "../../base/contracts/logger.ts";
import type { Terminal } from "../../cli/terminal/terminal.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { ServerLogger } from "../../server/observe/index.ts";

/** The log of the gateway and the proxy: JSON lines on standard error. */
export function openProgramLog(terminal: Terminal, level: LogLevel = "info"): ServerLogger {
  const sinks = [(line: string) => terminal.error(line)];
  return new ServerLogger({ level, format: "json", sinks, clock: systemClock });
}
