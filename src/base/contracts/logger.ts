// SPDX-License-Identifier: Apache-2.0

export type LogLevel = "debug" | "info" | "warn" | "error" | "panic" | "fatal";

/** Structured fields of a log line: JSON-compatible values; `undefined` is left out. */
export type LogFields = Readonly<Record<string, unknown>>;

/**
 * A logger in etcd's format: a message and fields. `caller` is the short name of the source file.
 */
export interface Logger {
  /** Lines that were lost, if the logger counts them. */
  readonly dropped?: number;
  enabled(level: LogLevel): boolean;
  log(level: LogLevel, caller: string, message: string, fields?: LogFields): void;
}

/** Discards everything: for tests and tools. */
export const silentLogger: Logger = { enabled: () => false, log: () => {} };
