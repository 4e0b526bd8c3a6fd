// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { LogFields, Logger, LogLevel } from "../../base/contracts/logger.ts";
import { encodeConsole } from "../telemetry/index.ts";

/** Lines kept per part of the server; the oldest is dropped. */
const LINES_MAX = 100;
/** Maximum length of a line; the rest is cut off. */
const CHARACTERS_MAX = 1024;

export interface RecentEvent {
  readonly unixMs: number;
  readonly text: string;
  readonly isError: boolean;
}

/** Recent log lines by part of the server. */
export class RecentEvents {
  readonly families = new Map<string, RecentEvent[]>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** In Unix milliseconds, as the events have it. */
  get nowMs(): number {
    return this.#clock.unixMs();
  }

  /** The same logger, but its lines are also recorded. */
  listenTo(logger: Logger): Logger {
    return {
      get dropped() {
        return logger.dropped ?? 0;
      },
      enabled: (level) => logger.enabled(level),
      log: (level, caller, message, fields) => {
        if (logger.enabled(level)) this.#remember(level, caller, message, fields);
        logger.log(level, caller, message, fields);
      },
    };
  }

  #remember(level: LogLevel, caller: string, message: string, fields: LogFields = {}): void {
    const [name = ""] = caller.split("/");
    const events = this.families.getOrInsert(name, []);
    if (events.length === LINES_MAX) events.shift();
    const line = encodeConsole({ time: "", level, caller, message, fields });
    events.push({
      unixMs: this.#clock.unixMs(),
      text: line.trim().slice(0, CHARACTERS_MAX),
      isError: level !== "debug" && level !== "info",
    });
  }
}
