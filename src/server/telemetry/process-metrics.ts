// SPDX-License-Identifier: Apache-2.0

import { readdirSync, readFileSync } from "node:fs";
import type { Clock } from "../../base/contracts/clock.ts";
import type { MetricRegistry } from "./metrics.ts";

/** Reads a file of `/proc/self`; undefined if it does not exist. */
export type ReadProc = (name: string) => string | undefined;

/** Longer than a scrape, shorter than the time between two. */
const SCRAPE_MS = 200;

export function readProcSelf(name: string): string | undefined {
  try {
    return readFileSync(`/proc/self/${name}`, "utf8");
  } catch {
    // Not Linux: the metrics that need this are 0.
    return undefined;
  }
}

/** 0 if a sandbox hides `/proc`. */
export function residentBytes(): number {
  try {
    return process.memoryUsage.rss();
  } catch {
    return 0;
  }
}

function countOpenFiles(): number {
  try {
    // One of them is the directory being read.
    return readdirSync("/proc/self/fd").length - 1;
  } catch {
    return 0;
  }
}

/** Reads a common source of several metrics once per scrape. */
function forAWhile<T>(clock: Clock, read: () => T): () => T {
  let last: { readonly value: T; readonly untilMs: number } | undefined;
  return () => {
    const nowMs = clock.monotonicMs();
    if (last === undefined || nowMs >= last.untilMs) {
      last = { value: read(), untilMs: nowMs + SCRAPE_MS };
    }
    return last.value;
  };
}

/** The metrics of the process itself, named as in Prometheus' Go client, and etcd's `os_fd_*`. */
export function collectProcessMetrics(
  registry: MetricRegistry,
  clock: Clock,
  readProc: ReadProc = readProcSelf,
): void {
  const startedSeconds = clock.unixMs() / 1000 - process.uptime();
  const limits = forAWhile(clock, () => readProc("limits") ?? "");
  const traffic = forAWhile(clock, () => readProc("net/dev") ?? "");
  const openFiles = forAWhile(clock, countOpenFiles);
  const limit = (label: string): number => parseLimit(limits(), label);
  const network = (column: number): number => sumNetwork(traffic(), column);
  // In kB, unlike `statm`, which counts pages of a size that differs between kernels.
  const virtualBytes = (): number =>
    1024 * Number(/^VmSize:\s*(\d+)/m.exec(readProc("status") ?? "")?.[1] ?? 0);
  registry.collect("process_cpu_seconds_total", () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  });
  registry.collect("process_resident_memory_bytes", residentBytes);
  registry.collect("process_virtual_memory_bytes", virtualBytes);
  registry.collect("process_virtual_memory_max_bytes", () => limit("Max address space"));
  registry.collect("process_start_time_seconds", () => startedSeconds);
  registry.collect("process_open_fds", openFiles);
  registry.collect("os_fd_used", openFiles);
  registry.collect("process_max_fds", () => limit("Max open files"));
  registry.collect("os_fd_limit", () => limit("Max open files"));
  registry.collect("process_network_receive_bytes_total", () => network(0));
  registry.collect("process_network_transmit_bytes_total", () => network(8));
}

const UNLIMITED = 2 ** 64;

/** The soft limit in a row of `/proc/self/limits`; no limit is the largest 64-bit number. */
export function parseLimit(text: string, label: string): number {
  const row = text.split("\n").find((line) => line.startsWith(label));
  const soft = row?.slice(label.length).trim().split(/\s+/)[0];
  if (soft === undefined) return 0;
  return soft === "unlimited" ? UNLIMITED : Number(soft);
}

/** The maximum number of open files, including connections. */
export function openFilesMax(readProc: ReadProc = readProcSelf): number {
  const limits = readProc("limits");
  if (limits !== undefined) return parseLimit(limits, "Max open files");
  // Slower, but available on other systems too.
  Object.assign(process.report, { excludeNetwork: true });
  const report: { userLimits?: { open_files?: { soft?: unknown } } } = process.report.getReport();
  const soft = Number(report.userLimits?.open_files?.soft);
  return Number.isFinite(soft) ? soft : UNLIMITED;
}

/** Sums a column of `/proc/self/net/dev` over all interfaces, the loopback included. */
export function sumNetwork(text: string, column: number): number {
  let sum = 0;
  for (const line of text.split("\n").slice(2)) {
    const values = line.split(":")[1]?.trim().split(/\s+/);
    sum += Number(values?.[column] ?? 0);
  }
  return sum;
}
