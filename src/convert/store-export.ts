// SPDX-License-Identifier: Apache-2.0

import { invariant } from "../base/invariant.ts";
import { threadUrl } from "../base/thread-url.ts";
import { type Backend, corruptionIn, type PinnedView } from "../core/backend/index.ts";
import type { Snapshot } from "../core/raft/index.ts";
import { transferring } from "../platform/call-channel.ts";
import { WorkerThread } from "../platform/worker-thread.ts";
import type { ExportCalls, ExportChunk, ExportJob, ExportParent } from "./export-thread.ts";

/** Number of chunks prepared in advance. */
const AHEAD_MAX = 4;

type ExportedStore = Pick<Backend, "pin" | "reportFinding">;

export interface StartedExport {
  readonly export: StoreExport;
  readonly sizeBytes: number;
  /** The exported state's position in the log, with its members. */
  readonly snapshot: Snapshot;
  /** 0 for a page snapshot. */
  readonly revision: number;
}

/**
 * Exports a database from the store, a few chunks ahead of the reader: on a busy machine the thread
 * has to wait for its turn, and the reader should not wait for that every time. Request one chunk
 * at a time; it is overwritten after the next one was requested.
 */
export class StoreExport {
  readonly #thread = new WorkerThread<ExportCalls>(threadUrl("export-thread", import.meta.url), {
    name: "store export",
    handlers: { releaseStore: () => this.#releaseStore() } satisfies ExportParent,
  });
  readonly #store: ExportedStore;
  /** Open for as long as the thread may read it. */
  #view: PinnedView | undefined;
  /** The chunks requested in advance. */
  readonly #ahead: Promise<ExportChunk>[] = [];
  /** The last returned chunk: it is free when another one is requested. */
  #given: Uint8Array<ArrayBuffer> | undefined;

  private constructor(store: ExportedStore, view: PinnedView) {
    this.#store = store;
    this.#view = view;
  }

  /**
   * Starts exporting the committed state. Returns the size of the database in bytes once it is
   * written; from then on the store is no longer needed. Rejects if that fails.
   */
  static async start(store: ExportedStore, job: ExportJob): Promise<StartedExport> {
    const view = store.pin();
    invariant(view.shared !== undefined, "only a store in a file is exported");
    const started = new StoreExport(store, view);
    try {
      return { export: started, ...(await started.#thread.call("start", job, view.shared)) };
    } catch (error) {
      started.close();
      return started.#rethrow(error);
    }
  }

  async next(): Promise<ExportChunk> {
    if (this.#given !== undefined) this.#request(this.#given);
    this.#given = undefined;
    while (this.#ahead.length < AHEAD_MAX) this.#request();
    const first = this.#ahead.shift();
    invariant(first !== undefined, "chunks are asked for ahead");
    const chunk = await first.catch((error: unknown) => this.#rethrow(error));
    if (chunk.kind === "chunk") this.#given = chunk.bytes;
    return chunk;
  }

  /** Requests a chunk, and returns the memory of an earlier one for it. */
  #request(memory?: Uint8Array<ArrayBuffer>): void {
    const chunk = this.#thread.call("next", memory && transferring(memory, memory.buffer));
    // The next caller gets the error.
    chunk.catch(() => {});
    this.#ahead.push(chunk);
  }

  #rethrow(error: unknown): never {
    const corruption = corruptionIn(error);
    if (corruption !== undefined) this.#store.reportFinding(corruption);
    throw error;
  }

  #releaseStore(): void {
    this.#view?.close();
    this.#view = undefined;
  }

  /** Frees everything; later requests reject. */
  close(): void {
    this.#thread
      .call("close")
      .finally(() => this.#thread.stop())
      .finally(() => this.#releaseStore())
      // A thread that has failed holds nothing.
      .catch(() => {});
  }
}
