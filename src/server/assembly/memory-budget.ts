// SPDX-License-Identifier: Apache-2.0

import { availableParallelism, totalmem } from "node:os";
import { BUFFER_BYTES_MAX, ROW_COUNTS_BYTES_MAX } from "../../core/backend/index.ts";
import { CATCHUP_BYTES_MAX, DEFAULT_LOG_MEMORY, type LogMemory } from "../../core/replica/index.ts";
import { systemMemoryBytes } from "../../platform/memory.ts";
import { clientThreadCount } from "../clients/index.ts";
import type { ServerConfig } from "../config/index.ts";

const MIB = 1024 * 1024;
/** Below this limit, a member may be killed under ordinary load. */
const MEMORY_BYTES_MIN = 256 * MIB;
/** Node, the code, and the threads for WAL and store. */
const BASE_BYTES = 112 * MIB;
/** One client thread under load, with its rings. */
const THREAD_BYTES = 32 * MIB;
/** The child processes under load. The backup and bucket processes each hold a segment of 8 MiB. */
const CHILD_BYTES = { backup: 40 * MIB, bucket: 40 * MIB, audit: 12 * MIB, logFile: 12 * MIB };
/** Memory above the minimum for each client thread that is not asked for explicitly. */
const BYTES_PER_DEFAULT_THREAD = 128 * MIB;
/** Heaps may double in 800 MiB, and grow fourfold from 2.4 GiB on. */
const BYTES_PER_GROWTH_PERCENT = 8 * MIB;
const SMALL_LIMIT_BYTES = 2048 * MIB;
const USABLE_BYTES_MIN = 64 * MIB;
const HELD_BYTES_MAX = 4096 * MIB;
/** Watchers are on the heap, which V8 limits to about half of the memory, and to 4 GiB. */
const WATCHERS = { divisor: 4, bytesMax: 2048 * MIB };

/** How a member divides its memory limit; ADR 30 explains the shares. */
export interface MemoryBudget {
  readonly limitBytes: number;
  /** The least limit for these threads and child processes. */
  readonly minimumBytes: number;
  readonly clientThreads: number;
  /** Responses and incomplete requests of all clients, in all threads. */
  readonly heldBytesMax: number;
  /** The response to one write, which is held twice while it is encoded. */
  readonly writeResponseBytesMax: number;
  /** The events of one revision for watchers; client threads need a copy for each watcher. */
  readonly revisionBytesMax: number;
  /** The changes of one request, which stay in memory until it is applied completely. */
  readonly entryBytesMax: number;
  readonly watcherBytesMax: number;
  readonly writeBufferBytesMax: number;
  /** The numbers of rows below pages of the key index, which make counts fast. */
  readonly rowCountsBytes: number;
  /** Applied entries that are kept for followers that lag. */
  readonly catchupBytes: number;
  readonly log: LogMemory;
  /** How far a heap may grow beyond its live data before it is collected. */
  readonly heapGrowthPercent: number;
  /** Half of the young generation of each worker thread; undefined for the default of V8. */
  readonly nurseryMib: number | undefined;
}

type Children = Pick<ServerConfig, "backups" | "audit"> & {
  readonly logging: Pick<ServerConfig["logging"], "outputs">;
};

function childBytes({ backups, audit, logging }: Partial<Children>): number {
  const logFiles = logging?.outputs.filter((name) => name !== "stderr" && name !== "stdout") ?? [];
  return (
    (backups === undefined ? 0 : CHILD_BYTES.backup) +
    (backups?.bucket ? CHILD_BYTES.bucket : 0) +
    (audit === undefined ? 0 : CHILD_BYTES.audit) +
    logFiles.length * CHILD_BYTES.logFile
  );
}

export function memoryBudget(
  config: Pick<ServerConfig, "memoryLimitBytes" | "clientThreads" | "maxRequestBytes"> &
    Partial<Children>,
  systemBytes: number = systemMemoryBytes(),
  cpus: number = availableParallelism(),
  machineBytes: number = totalmem(),
): MemoryBudget {
  const limitBytes = config.memoryLimitBytes || systemBytes;
  const fitting = Math.max(
    Math.floor((limitBytes - MEMORY_BYTES_MIN) / BYTES_PER_DEFAULT_THREAD),
    0,
  );
  const wanted = clientThreadCount(config.clientThreads, cpus);
  const clientThreads = config.clientThreads < 0 ? Math.min(wanted, fitting) : wanted;
  const addedBytes = clientThreads * THREAD_BYTES + childBytes(config);
  const usable = Math.max(limitBytes - BASE_BYTES - addedBytes, USABLE_BYTES_MIN);
  // The largest request that the configuration allows must fit everywhere.
  const share = (divisor: number, bytesMax: number): number =>
    Math.max(Math.min(Math.floor(usable / divisor), bytesMax), 2 * config.maxRequestBytes);
  const heldBytesMax = share(2, HELD_BYTES_MAX);
  const isLimited = config.memoryLimitBytes > 0 || systemBytes < machineBytes;
  return {
    limitBytes,
    minimumBytes: MEMORY_BYTES_MIN + addedBytes,
    clientThreads,
    heldBytesMax,
    writeResponseBytesMax: Math.floor(heldBytesMax / 2),
    revisionBytesMax: Math.floor(heldBytesMax / (clientThreads === 0 ? 2 : 4)),
    // Without a limit, only what the machine cannot hold is rejected.
    entryBytesMax: isLimited ? Math.floor(usable / 2) : usable,
    watcherBytesMax: isLimited
      ? Math.min(Math.floor(limitBytes / WATCHERS.divisor), WATCHERS.bytesMax)
      : usable,
    writeBufferBytesMax: share(8, BUFFER_BYTES_MAX),
    rowCountsBytes: Math.min(Math.floor(usable / 128), ROW_COUNTS_BYTES_MAX),
    catchupBytes: Math.min(Math.floor(usable / 16), CATCHUP_BYTES_MAX),
    heapGrowthPercent: Math.min(Math.max(Math.round(usable / BYTES_PER_GROWTH_PERCENT), 30), 300),
    nurseryMib: limitBytes < SMALL_LIMIT_BYTES ? 4 : undefined,
    log: {
      proposalBytesMax: share(8, DEFAULT_LOG_MEMORY.proposalBytesMax),
      logBytesMax: share(8, DEFAULT_LOG_MEMORY.logBytesMax),
      heldLogBytesMax: share(4, DEFAULT_LOG_MEMORY.heldLogBytesMax),
    },
  };
}
