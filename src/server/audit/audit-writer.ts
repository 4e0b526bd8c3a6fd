// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import { settlesWithin, type Timers } from "../../base/contracts/timers.ts";
import { threadUrl } from "../../base/thread-url.ts";
import { WorkerProcess } from "../../platform/worker-process.ts";
import type { AuditFileConfig } from "./audit-file.ts";
import type { AuditCalls, AuditParent } from "./audit-process.ts";

const CALLER = "audit/audit-writer.ts";
/** A start waits this long for the file to open. It then goes on, and the first write stalls. */
const OPEN_MS_MAX = 2000;

export interface AuditWriter {
  /** Resolves when the lines are durable. One call at a time. */
  append(lines: Uint8Array): Promise<void>;
  stop(): void;
}

/** Starts the process that owns the audit log's files. Rejects if the file cannot be opened. */
export async function openAuditWriter(
  { path, fileBytesMax, filesMax }: AuditFileConfig,
  timers: Timers,
  logger: Logger,
): Promise<AuditWriter> {
  const handlers: AuditParent = {
    undeleted: (error) =>
      logger.log("warn", CALLER, "failed to delete a rotated audit log", { error }),
  };
  const worker = new WorkerProcess<AuditCalls>(threadUrl("audit-process", import.meta.url), {
    name: "audit log",
    data: { path, fileBytesMax, filesMax },
    handlers,
  });
  try {
    await worker.started();
    await settlesWithin(timers, worker.call("check"), OPEN_MS_MAX);
  } catch (error) {
    worker.stop();
    throw error;
  }
  return { append: (lines) => worker.call("append", lines), stop: () => worker.stop() };
}
