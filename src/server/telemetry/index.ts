// SPDX-License-Identifier: Apache-2.0

export { collectBackups } from "./backup-metrics.ts";
/**
 * Observability: log lines in etcd's format, and metrics under its names.
 *
 * Engines count in plain fields, which `MetricRegistry.collect` reads during a scrape. For
 * distributions, the shell owns a `Histogram` from the registry and observes.
 *
 * Invariants: a metric has one owner and a fixed set of labels; a log line that cannot be written
 * is counted, and never stops or delays the member (ADR 42).
 *
 * Not here: what is counted and logged, which is next to the code that does the work.
 */
export { EventLoopDelay } from "./event-loop-delay.ts";
export { JOURNAL_SOCKET } from "./journal.ts";
export { encodeConsole } from "./log-encoding.ts";
export { JOURNAL, LogOutputError, type StandardStreams } from "./log-outputs.ts";
export { ServerLogger } from "./logger.ts";
export { METRICS_CONTENT_TYPE } from "./metric-text.ts";
export { Counter, Gauge, Histogram, type Labeled, MetricRegistry } from "./metrics.ts";
export { collectProcessMetrics, openFilesMax, residentBytes } from "./process-metrics.ts";
export { openServerLog, type ServerLog } from "./server-log.ts";
