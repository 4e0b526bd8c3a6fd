// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { FILE_BOUND, LmdbFile } from "../../../src/core/backend/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { metricIn, metricsText } from "../../support/harness/metrics.ts";
import type { ServerProcess } from "../../support/harness/server-process.ts";

/** The memory of the server's process in MiB (Linux). */
export interface Memory {
  readonly resident: number;
  /** The process's own part; the rest are pages of files, especially of the store. */
  readonly anonymous: number;
}

export function memoryOf(server: ServerProcess): Memory {
  const text = readFileSync(`/proc/${server.pid}/status`, "latin1");
  const mebibytes = (name: string): number => {
    const found = new RegExp(`^${name}:\\s+(\\d+) kB$`, "m").exec(text);
    if (found?.[1] === undefined) throw new Error(`/proc/${server.pid}/status has no ${name}`);
    return Number(found[1]) / 1024;
  };
  return { resident: mebibytes("VmRSS"), anonymous: mebibytes("RssAnon") };
}

export interface StoreSizes {
  readonly fileMib: number;
  readonly usedMib: number;
  /** What the file has beyond the highest use so far, which the server sees at every commit. */
  readonly excessMib: number;
  readonly backlogRows: number;
  readonly defragmentations: number;
}

/** Each is undefined for a server without its metric. */
export async function metricsOf(
  server: ServerProcess,
): Promise<{ loopDelayP99Ms: number | undefined; store: StoreSizes | undefined }> {
  const text = await metricsText(server.url);
  const value = (name: string): number => metricIn(text, name);
  const delayMs = metricIn(text, "etcdx_event_loop_delay_seconds", { quantile: "0.99" }) * 1000;
  const reportedBytes = value("etcd_mvcc_db_total_size_in_bytes");
  const fileBytes = value("etcdx_store_file_bytes") || reportedBytes;
  const fileMib = fileBytes / 2 ** 20;
  // etcd's metrics and the bound leave out the index and the unused parts of pages.
  const uncountedBytes = fileBytes - reportedBytes;
  const highestBytes =
    (value("etcdx_store_file_bound_bytes") + uncountedBytes - FILE_BOUND.bytes) / FILE_BOUND.factor;
  const store = {
    fileMib,
    excessMib: Math.max(fileMib - highestBytes / 2 ** 20, 0),
    usedMib: (value("etcd_mvcc_db_total_size_in_use_in_bytes") + uncountedBytes) / 2 ** 20,
    backlogRows: value("etcdx_compaction_backlog_rows"),
    defragmentations: value("etcd_disk_backend_defrag_duration_seconds_count"),
  };
  return {
    loopDelayP99Ms: Number.isNaN(delayMs) ? undefined : delayMs,
    store: Number.isNaN(store.backlogRows) ? undefined : store,
  };
}

/** What is wrong with the pages of a stopped server's store. */
export function pageProblemsOf(server: ServerProcess): string[] {
  const path = join(server.dataDir, "member", "snap", "store.lmdb", "data.mdb");
  const file = new NodeDisk().open(path, "read");
  try {
    const store = new LmdbFile(file);
    const problems: string[] = [];
    store.check((problem) => problems.push(problem));
    if (problems.length > 0) return problems;
    const { errors, leakedPages } = store.accountForPages();
    return leakedPages === 0 ? errors : [...errors, `${leakedPages} are neither used nor free`];
  } finally {
    file.close();
  }
}
