// SPDX-License-Identifier: Apache-2.0

import type { LogLevel } from "../../base/contracts/logger.ts";
import type { Terminal } from "../../cli/terminal/terminal.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { openServerLog, type ServerLog } from "../../server/telemetry/index.ts";

/** The log of the gateway and the proxy: JSON lines on standard error. */
export function openProgramLog(terminal: Terminal, level: LogLevel = "info"): Promise<ServerLog> {
  const stderr = terminal.errorStream?.() ?? { write: (line: string) => terminal.error(line) };
  const settings = { level, format: "json", outputs: ["stderr"] } as const;
  return openServerLog(settings, { stdout: stderr, stderr }, systemClock);
}
