// SPDX-License-Identifier: Apache-2.0

import { getHeapStatistics, type HeapInfo } from "node:v8";
import type { Worker } from "node:worker_threads";

/** The memory of one JavaScript thread. */
export interface ThreadMemory {
  readonly heapBytes: number;
  /** Buffers that the heap refers to, including garbage. Shared ones are not counted. */
  readonly bufferBytes: number;
}

/** The package `lmdb` allocates this in each thread that loads it. It is never used, so not resident. */
export const LMDB_BUFFER_BYTES = 16 * 1024 * 1024;

interface Sample {
  memory?: ThreadMemory & { readonly name: string };
  /** Whether the worker has not answered the last question yet. */
  isAsked?: boolean;
}

const workers = new Map<Worker, Sample>();

function track(worker: Worker): void {
  workers.set(worker, {});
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
 * Updates `workerMemory`. A worker answers when it next runs JavaScript, so never while it waits for
 * a disk that hangs; that delays no other.
 */
export async function sampleWorkers(): Promise<void> {
  const ask = async (worker: Worker, name: string, sample: Sample): Promise<void> => {
    sample.isAsked = true;
    // A worker may end at any time.
    const heap = await worker.getHeapStatistics().catch(() => undefined);
    if (heap !== undefined) sample.memory = { name, ...memoryOf(heap) };
    sample.isAsked = false;
  };
  const answers: Promise<void>[] = [];
  for (const [worker, sample] of workers) {
    const { threadName } = worker;
    if (threadName !== null && !sample.isAsked) answers.push(ask(worker, threadName, sample));
  }
  await Promise.all(answers);
}

/** The last answer of each worker that runs. */
export function workerMemory(): (ThreadMemory & { readonly name: string })[] {
  return [...workers.values()].flatMap(({ memory }) => memory ?? []);
}
