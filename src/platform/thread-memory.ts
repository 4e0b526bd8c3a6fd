// SPDX-License-Identifier: Apache-2.0

import { getHeapStatistics, type HeapInfo } from "node:v8";
import type { Worker } from "node:worker_threads";

/** The memory of one JavaScript thread. */
export interface ThreadMemory {
  readonly heapBytes: number;
  /** Buffers that the heap refers to, including garbage. Shared ones are not counted. */
  readonly bufferBytes: number;
}

const workers = new Set<Worker>();

function track(worker: Worker): void {
  workers.add(worker);
  worker.once("exit", () => workers.delete(worker));
}

function memoryOf(heap: HeapInfo): ThreadMemory {
  return { heapBytes: heap.total_physical_size, bufferBytes: heap.external_memory };
}

export function ownThreadMemory(): ThreadMemory {
  return memoryOf(getHeapStatistics());
}

/** Makes `workerMemory` cover the workers that start from now on. */
export function trackWorkers(): void {
  process.off("worker", track).on("worker", track);
}

/**
 * Reports each worker's memory when that worker next runs JavaScript, so never while it waits for a
 * disk that hangs. Node before 22.20 reports nothing.
 */
export async function workerMemory(): Promise<(ThreadMemory & { readonly name: string })[]> {
  const named = [...workers].filter(({ threadName }) => typeof threadName === "string");
  const results = await Promise.allSettled(
    named.map(async (worker) => ({
      name: worker.threadName ?? "",
      ...memoryOf(await worker.getHeapStatistics()),
    })),
  );
  // A worker may end at any time.
  return results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
}
