// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { LogFields, Logger, LogLevel } from "../../base/contracts/logger.ts";
import { encoders, type LogEncoder, type LogFormat } from "./log-encoding.ts";

/** The UTC offset in minutes at a time given in milliseconds since the Unix epoch. */
type UtcOffset = (unixMs: number) => number;

/** The offset of the machine's time zone. */
const localUtcOffset: UtcOffset = (unixMs) => -new Date(unixMs).getTimezoneOffset();

/**
 * Formats times like etcd: `2026-11-20T23:30:08.123456Z`, or with `+0200` at the end. The part that
 * changes once a second is cached.
 */
function createTimeFormat(utcOffset: UtcOffset): (unixMs: number) => string {
  let cachedSecond = Number.NaN;
  let head = "";
  let zone = "";
  return (unixMs) => {
    const microseconds = Math.floor(unixMs * 1000);
    const second = Math.floor(microseconds / 1_000_000);
    if (second !== cachedSecond) {
      const offset = utcOffset(unixMs);
      head = new Date(second * 1000 + offset * 60_000).toISOString().slice(0, 19);
      zone = formatZone(offset);
      cachedSecond = second;
    }
    const fraction = String(microseconds - second * 1_000_000).padStart(6, "0");
    return `${head}.${fraction}${zone}`;
  };
}

function formatZone(offset: number): string {
  if (offset === 0) return "Z";
  const minutes = Math.abs(offset);
  const hours = String(Math.floor(minutes / 60)).padStart(2, "0");
  return `${offset < 0 ? "-" : "+"}${hours}${String(minutes % 60).padStart(2, "0")}`;
}

/** Decides whether a line is written; called once for each line that passes the level. */
type LogSampler = (level: string, message: string, monotonicMs: number) => boolean;

const WINDOW_MS = 1000;
const FIRST_LINES = 100;
const EVERY_NTH_LINE = 100;
/** Different messages counted in one window; further ones are always written. */
const MESSAGES_MAX = 4096;

/**
 * zap's sampling with etcd's settings: of equal messages within a second the first hundred are
 * written, then every hundredth. So a warning that repeats per request cannot flood the log.
 */
function createSampler(): LogSampler {
  let windowEndsMs = Number.NEGATIVE_INFINITY;
  const counts = new Map<string, number>();
  return (level, message, monotonicMs) => {
    if (monotonicMs >= windowEndsMs) {
      counts.clear();
      windowEndsMs = monotonicMs + WINDOW_MS;
    }
    const key = `${level}\n${message}`;
    const count = (counts.get(key) ?? 0) + 1;
    if (count > 1 || counts.size < MESSAGES_MAX) counts.set(key, count);
    return count <= FIRST_LINES || (count - FIRST_LINES) % EVERY_NTH_LINE === 0;
  };
}

/** Writes one complete line; if it throws, the line counts as dropped. */
export type LogSink = (line: string, level: LogLevel) => void;

export type LogThreshold = LogLevel | "dpanic";

export interface ServerLoggerOptions {
  readonly level: LogThreshold;
  readonly format: LogFormat;
  readonly sinks: readonly LogSink[];
  /** The number of lines that the sinks have accepted and then lost. */
  readonly lost?: () => number;
  readonly clock: Clock;
  /** By default, the time zone of the machine. */
  readonly utcOffset?: UtcOffset;
  /** By default, zap's sampling with etcd's settings. */
  readonly sampler?: LogSampler;
}

const severities: Readonly<Record<LogThreshold, number>> = {
  debug: -1,
  info: 0,
  warn: 1,
  error: 2,
  dpanic: 3,
  panic: 4,
  fatal: 5,
};

const CALLER = "telemetry/logger.ts";
/** Lost lines are reported at most this often. */
const REPORT_MS = 10_000;

const noFields: LogFields = {};

/** Writes lines in the format of etcd's zap logger. Logging never throws. */
export class ServerLogger implements Logger {
  #threshold: number;
  readonly #encode: LogEncoder;
  readonly #sinks: readonly LogSink[];
  readonly #clock: Clock;
  readonly #formatTime: (unixMs: number) => string;
  readonly #sample: LogSampler;
  readonly #lost: () => number;
  #dropped = 0;
  #reported = { dropped: 0, nextMs: 0 };

  constructor(options: ServerLoggerOptions) {
    this.#threshold = severities[options.level];
    this.#encode = encoders[options.format];
    this.#sinks = options.sinks;
    this.#lost = options.lost ?? (() => 0);
    this.#clock = options.clock;
    this.#formatTime = createTimeFormat(options.utcOffset ?? localUtcOffset);
    this.#sample = options.sampler ?? createSampler();
  }

  /** Lines lost because a sink failed. */
  get dropped(): number {
    return this.#dropped + this.#lost();
  }

  /** From now on, writes lines of this level and above. */
  setLevel(level: LogThreshold): void {
    this.#threshold = severities[level];
  }

  enabled(level: LogLevel): boolean {
    return severities[level] >= this.#threshold;
  }

  log(level: LogLevel, caller: string, message: string, fields: LogFields = noFields): void {
    if (severities[level] < this.#threshold) return;
    if (!this.#sample(level, message, this.#clock.monotonicMs())) return;
    const before = this.dropped;
    this.#write(level, caller, message, fields);
    const nowMs = this.#clock.monotonicMs();
    const isReported = before === this.#reported.dropped || nowMs < this.#reported.nextMs;
    // While lines are being lost, the report would be lost too. A fatal line stays the last one.
    if (isReported || this.dropped > before || severities[level] > severities.error) return;
    const lines = before - this.#reported.dropped;
    this.#reported = { dropped: before, nextMs: nowMs + REPORT_MS };
    this.#write("warn", CALLER, "dropped log lines; an output was full or failed", { lines });
  }

  #write(level: LogLevel, caller: string, message: string, fields: LogFields): void {
    try {
      const time = this.#formatTime(this.#clock.unixMs());
      const line = this.#encode({ level, time, caller, message, fields });
      for (const sink of this.#sinks) sink(line, level);
    } catch {
      // A full disk, a closed pipe or an unreadable field must not stop the server; only the count
      // shows the loss.
      this.#dropped += 1;
    }
  }
}
