// SPDX-License-Identifier: Apache-2.0

import type { LogFields, Logger, LogLevel } from "../../base/contracts/logger.ts";
import type { CallChannel } from "../../platform/call-channel.ts";

export interface LoggingParent {
  log(level: LogLevel, caller: string, message: string, fields: LogFields | undefined): void;
}

/** In a child process: writes to its member's server log. */
export function parentLogger(parent: Pick<CallChannel<LoggingParent>, "notify">): Logger {
  return {
    enabled: () => true,
    log: (level, caller, message, fields) => parent.notify("log", level, caller, message, fields),
  };
}
