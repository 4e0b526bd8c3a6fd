// SPDX-License-Identifier: Apache-2.0

import type { Cancel } from "../../../base/contracts/timers.ts";
import { anonymousBytes } from "../../../platform/memory.ts";
import { ownThreadMemory, workerMemory } from "../../../platform/thread-memory.ts";
import type { GrpcEndpoint } from "../../h2/index.ts";
import type { MemberBase } from "../base.ts";

/** A scrape cannot wait for other threads, so they are asked this often. */
const WORKERS_SAMPLE_MS = 5000;

/** The package `lmdb` allocates this in each thread that loads it. It is never used, so not resident. */
const LMDB_BUFFER_BYTES = 16 * 1024 * 1024;

const OWNER_OF_THREAD: Readonly<Record<string, string>> = {
  log: "wal_thread",
  "backend writer": "store_thread",
  clients: "client_threads",
};

/** The member's anonymous memory, in total and by owner. Returns what stops the sampling. */
export function collectMemory(base: MemberBase, grpc: Pick<GrpcEndpoint, "heldBytes">): Cancel {
  const { metrics, state, backend, timers } = base;
  let threads = new Map<string, number>();
  let cancel: Cancel | undefined;
  let isStopped = false;
  const sampled = (workers: Awaited<ReturnType<typeof workerMemory>>): void => {
    threads = new Map();
    for (const { name, heapBytes, bufferBytes } of workers) {
      const owner = OWNER_OF_THREAD[name] ?? "other_threads";
      const unused = owner === "store_thread" ? LMDB_BUFFER_BYTES : 0;
      threads.set(owner, (threads.get(owner) ?? 0) + heapBytes + bufferBytes - unused);
    }
    if (!isStopped) cancel = timers.after(WORKERS_SAMPLE_MS, sample);
  };
  const sample = (): void => void workerMemory().then(sampled, () => sampled([]));
  sample();

  metrics.collect("etcdx_memory_used_bytes", () => anonymousBytes() ?? 0);
  metrics.collect("etcdx_memory_limit_bytes", () => base.memory.limitBytes);
  metrics.collectEach("etcdx_memory_owned_bytes", (emit) => {
    let total = 0;
    const add = (owner: string, bytes: number): void => {
      total += Math.max(bytes, 0);
      emit(Math.max(bytes, 0), owner);
    };
    const { heapBytes, bufferBytes } = ownThreadMemory();
    add("raft_log", state.storage.dataBytes);
    add("write_buffer", backend.bufferedBytes);
    add("responses", grpc.heldBytes);
    add("other_buffers", bufferBytes - LMDB_BUFFER_BYTES - total);
    add("heap", heapBytes);
    for (const [owner, bytes] of threads) add(owner, bytes);
    add("runtime", (anonymousBytes() ?? 0) - total);
  });
  return () => {
    isStopped = true;
    cancel?.();
  };
}
