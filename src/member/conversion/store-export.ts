// SPDX-License-Identifier: Apache-2.0

import { asError } from "../../base/error-text.ts";
import { invariant } from "../../base/invariant.ts";
import { threadUrl } from "../../base/thread-url.ts";
import {
  type Backend,
  corruptionIn,
  type PinnedView,
  TRANSFER_CHECK_MS,
  TransferCost,
} from "../../core/backend/index.ts";
import type { Snapshot } from "../../core/raft/index.ts";
import { transferring } from "../../platform/call-channel.ts";
import { WorkerThread } from "../../platform/worker-thread.ts";
import type { ExportCalls, ExportChunk, ExportJob, ExportParent } from "./export-thread.ts";

/** Number of chunks prepared in advance. */
const AHEAD_MAX = 4;

type ExportedStore = Pick<Backend, "pin" | "reportFinding" | "fileUsage">;

export interface StartedExport {
  readonly export: StoreExport;
  readonly sizeBytes: number;
  /** The exported state's position in the log, with its members. */
  readonly snapshot: Snapshot;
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
  readonly #checks: NodeJS.Timeout;
  /** The chunks requested in advance. */
  readonly #ahead: Promise<ExportChunk>[] = [];
  /** The last returned chunk: it is free when another one is requested. */
  #given: Uint8Array<ArrayBuffer> | undefined;

  private constructor(store: ExportedStore, view: PinnedView, diskFreeBytes: () => number) {
    this.#store = store;
    this.#view = view;
    const cost = new TransferCost(store.fileUsage.fileBytes, diskFreeBytes);
    this.#checks = setInterval(() => this.#check(cost), TRANSFER_CHECK_MS).unref();
  }

  /**
   * Starts exporting the committed state, and resolves once its size is known. If the open view costs
   * too much of a nearly full disk, this or a later `next` rejects.
   */
  static async start(
    store: ExportedStore,
    job: ExportJob,
    diskFreeBytes: () => number,
  ): Promise<StartedExport> {
    const view = store.pin();
    invariant(view.shared !== undefined, "only a store in a file is exported");
    const started = new StoreExport(store, view, diskFreeBytes);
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

  #check(cost: TransferCost): void {
    try {
      const problem = cost.problem(this.#store.fileUsage.fileBytes);
      if (problem !== undefined) this.close(new Error(problem));
    } catch (error) {
      this.close(asError(error));
    }
  }

  #releaseStore(): void {
    clearInterval(this.#checks);
    this.#view?.close();
    this.#view = undefined;
  }

  /** Frees everything; later requests reject, with the reason if there is one. */
  close(reason?: Error): void {
    clearInterval(this.#checks);
    this.#thread
      .stop(reason)
      .finally(() => this.#releaseStore())
      // A store that is closed has released the view already.
      .catch(() => {});
  }
}
