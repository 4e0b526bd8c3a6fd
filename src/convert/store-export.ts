// SPDX-License-Identifier: Apache-2.0

import { Worker } from "node:worker_threads";
import { errorText } from "../base/error-text.ts";
import { invariant } from "../base/invariant.ts";
import { threadUrl } from "../base/thread-url.ts";
import type { Snapshot } from "../core/raft/index.ts";
import type { ExportAnswer, ExportJob, ExportRequest } from "./export-thread.ts";

/** Number of chunks prepared in advance. */
const AHEAD_MAX = 4;

/** The next bytes of the database, or its end with the SHA-256 of all of them. */
export type ExportChunk = Extract<ExportAnswer, { readonly kind: "chunk" | "end" }>;

export interface StartedExport {
  readonly export: StoreExport;
  readonly sizeBytes: number;
  /** The exported state's position in the log, with its members. */
  readonly snapshot: Snapshot;
  /** 0 for an image. */
  readonly revision: number;
}

/**
 * Exports a database from the store, a few chunks ahead of the reader: on a busy machine the thread
 * has to wait for its turn, and the reader should not wait for that every time. Request one chunk
 * at a time; it is overwritten after the next one was requested.
 */
export class StoreExport {
  readonly #worker: Worker;
  /** Waiting callers, in the order of their requests. */
  readonly #waiting: PromiseWithResolvers<ExportAnswer>[] = [];
  /** The chunks requested in advance. */
  readonly #ahead: Promise<ExportAnswer>[] = [];
  /** The last returned chunk: it is free when another one is requested. */
  #given: Uint8Array<ArrayBuffer> | undefined;
  #failure: Error | undefined;

  private constructor(job: ExportJob) {
    const url = threadUrl("export-thread", import.meta.url);
    this.#worker = new Worker(url, { workerData: job, name: "store export" });
    this.#worker.unref();
    this.#worker.on("message", (answer: ExportAnswer) => this.#answered(answer));
    this.#worker.on("error", (error) => {
      const text = `the thread that exports the store failed: ${errorText(error)}`;
      this.#fail(new Error(text, { cause: error }));
    });
    this.#worker.on("exit", () => this.#fail(new Error("the export was stopped")));
  }

  /**
   * Starts exporting the committed state. Returns the size of the database in bytes once it is
   * written; from then on the store is no longer needed. Rejects if that fails.
   */
  static async start(job: ExportJob): Promise<StartedExport> {
    const started = new StoreExport(job);
    try {
      const answer = await started.#expect();
      if (answer.kind !== "written") throw new Error(`unexpected ${answer.kind}`);
      const { sizeBytes, snapshot, revision } = answer;
      return { export: started, sizeBytes, snapshot, revision };
    } catch (error) {
      started.close();
      throw error;
    }
  }

  async next(): Promise<ExportChunk> {
    if (this.#given !== undefined) this.#request(this.#given);
    this.#given = undefined;
    while (this.#ahead.length < AHEAD_MAX) this.#request();
    const first = this.#ahead.shift();
    invariant(first !== undefined, "chunks are asked for ahead");
    const answer = await first;
    if (answer.kind === "chunk") this.#given = answer.bytes;
    else if (answer.kind !== "end") throw new Error(`unexpected ${answer.kind}`);
    return answer;
  }

  /** Requests a chunk, and returns the memory of an earlier one for it. */
  #request(room?: Uint8Array<ArrayBuffer>): void {
    const answered = this.#expect();
    // The next caller gets the error.
    answered.catch(() => {});
    this.#ahead.push(answered);
    const request: ExportRequest = { kind: "next", room };
    this.#worker.postMessage(request, room ? [room.buffer] : []);
  }

  /** Frees everything; pending requests are not answered. */
  close(): void {
    this.#worker.postMessage({ kind: "close" } satisfies ExportRequest);
  }

  #expect(): Promise<ExportAnswer> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const waiting = Promise.withResolvers<ExportAnswer>();
    this.#waiting.push(waiting);
    return waiting.promise;
  }

  #answered(answer: ExportAnswer): void {
    if (answer.kind === "failed") this.#fail(new Error(answer.message));
    else this.#waiting.shift()?.resolve(answer);
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    for (const waiting of this.#waiting.splice(0)) waiting.reject(this.#failure);
  }
}
