// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../../base/contracts/logger.ts";
import type { MemoryBudget } from "../memory-budget.ts";

const CALLER = "assembly/logs/memory-log.ts";

const mebibytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`;

/** Logs how the memory limit is divided, and warns if it is too small. */
export function logMemory(memory: MemoryBudget, logger: Logger): void {
  const limit = { "memory-limit": mebibytes(memory.limitBytes) };
  const threads = { "client-threads": memory.clientThreads };
  logger.log("info", CALLER, "sized buffers for the memory limit", {
    ...limit,
    ...threads,
    responses: mebibytes(memory.heldBytesMax),
    "write-buffer": mebibytes(memory.writeBufferBytesMax),
    "raft-log": mebibytes(memory.log.logBytesMax),
  });
  if (memory.limitBytes >= memory.minimumBytes) return;
  logger.log("warn", CALLER, "the memory limit is below the minimum; the member may be killed", {
    ...limit,
    ...threads,
    minimum: mebibytes(memory.minimumBytes),
    fix: "raise the container's limit and --memory-limit, or lower --client-threads",
  });
}
