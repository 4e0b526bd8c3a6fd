// SPDX-License-Identifier: Apache-2.0

import { anonymousBytes, descendantBytes } from "../../../platform/memory.ts";
import {
  LMDB_BUFFER_BYTES,
  ownThreadMemory,
  sampleWorkers,
  workerMemory,
} from "../../../platform/thread-memory.ts";
import type { GrpcEndpoint } from "../../h2/index.ts";
import type { MemberBase } from "../base.ts";

/** A scrape waits this long for the other threads. Those that are busy count as they did before. */
const WORKERS_WAIT_MS = 50;

const OWNER_OF_THREAD: Readonly<Record<string, string>> = {
  log: "wal_thread",
  "backend writer": "store_thread",
  clients: "client_threads",
};

function threadBytes(): Map<string, number> {
  const threads = new Map<string, number>();
  for (const { name, heapBytes, bufferBytes } of workerMemory()) {
    const owner = OWNER_OF_THREAD[name] ?? "other_threads";
    const unused = owner === "store_thread" ? LMDB_BUFFER_BYTES : 0;
    threads.set(owner, (threads.get(owner) ?? 0) + heapBytes + Math.max(bufferBytes - unused, 0));
  }
  return threads;
}

/** The anonymous memory of the member's processes, in total and by owner. */
export function collectMemory(base: MemberBase, grpc: Pick<GrpcEndpoint, "heldBytes">): void {
  const { metrics, state, backend, timers } = base;
  metrics.beforeScrape = async () => {
    const { promise: late, resolve } = Promise.withResolvers<void>();
    const cancel = timers.after(WORKERS_WAIT_MS, resolve);
    await Promise.race([sampleWorkers(), late]).finally(cancel);
  };
  metrics.collect("etcdx_memory_used_bytes", () => (anonymousBytes() ?? 0) + descendantBytes());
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
    // Row counts are reserved in full, but only 12 bytes for each page of the store are ever resident.
    add("other_buffers", bufferBytes - LMDB_BUFFER_BYTES - base.memory.rowCountsBytes - total);
    add("heap", heapBytes);
    for (const [owner, bytes] of threadBytes()) add(owner, bytes);
    add("runtime", (anonymousBytes() ?? 0) - total);
    add("child_processes", descendantBytes());
  });
}
