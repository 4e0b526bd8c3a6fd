// SPDX-License-Identifier: Apache-2.0

import { Worker } from "node:worker_threads";
import { errorText } from "../../base/error-text.ts";
import { invariant } from "../../base/invariant.ts";
import { threadUrl } from "../../base/thread-url.ts";
import { BackendError, DefragmentError } from "./backend.ts";
import type { IndexStep } from "./base-store.ts";
import type { IndexProgress, WriterAnswer, WriterRequest } from "./lmdb-writer.ts";
import type { OperationLog } from "./operation-log.ts";
import { OperationPacker, type PackedOperations } from "./packed-operations.ts";

interface Waiting {
  readonly expected: WriterAnswer["kind"];
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/**
 * The main thread's connection to the writer thread. There is one request at a time, and beside it
 * at most one copy.
 */
export class WriterLink {
  readonly #worker: Worker;
  readonly #packer = new OperationPacker();
  #waiting: Waiting | undefined;
  /** The caller that waits for a step of the copy. */
  #copying: Waiting | undefined;
  /** Why the copy has ended, until the next step is requested. */
  #copyFailure: DefragmentError | undefined;
  #failure: Error | undefined;
  #progress: IndexProgress | undefined;
  #tookMs = 0;

  constructor(directory: string) {
    const url = threadUrl("lmdb-writer", import.meta.url);
    this.#worker = new Worker(url, { workerData: directory, name: "backend writer" });
    this.#worker.unref();
    this.#worker.on("message", (answer: WriterAnswer) => this.#answered(answer));
    this.#worker.on("error", (error) =>
      this.#fail(
        new BackendError(`the writer thread failed: ${errorText(error)}`, { cause: error }),
      ),
    );
    this.#worker.on("exit", () => this.#fail(new BackendError("the writer thread has exited")));
  }

  ready(): Promise<void> {
    return this.#expect("ready");
  }

  /** Sends chunks from `first` on, as many as one copy should take; returns the next chunk. */
  sendRows(log: OperationLog, first: number): number {
    const { pack, next } = this.#packer.pack(log, first);
    this.#post({ kind: "pack", lane: "rows", pack }, [pack.memory]);
    return next;
  }

  sendIndex(pack: PackedOperations): void {
    if (pack.usedBytes > 0) this.#post({ kind: "pack", lane: "index", pack }, [pack.memory]);
  }

  /** Writes the rows that were sent; resolves with the transaction's duration in milliseconds. */
  async write(): Promise<number> {
    const answered = this.#expect("written");
    this.#post({ kind: "write" });
    await answered;
    return this.#tookMs;
  }

  /** Writes the next transaction of the index operations that were sent. */
  async writeIndex({
    pages,
    operationsMin,
  }: IndexStep): Promise<IndexProgress & { readonly tookMs: number }> {
    const answered = this.#expect("written");
    this.#post({ kind: "index", step: { pages, operationsMin } });
    await answered;
    invariant(this.#progress !== undefined, "a step of the index reports its progress");
    return { ...this.#progress, tookMs: this.#tookMs };
  }

  /** Starts a copy without gaps; from now on writes go to both. */
  copy(spareBytes: number): Promise<void> {
    this.#copyFailure = undefined;
    const answered = this.#expectOfCopy("copied");
    this.#post({ kind: "copy", spareBytes });
    return answered;
  }

  /**
   * Puts the copy in place. No writes may happen meanwhile. Rejects with a `DefragmentError` if
   * nothing has changed; after any other error no more writes are possible.
   */
  swap(): Promise<void> {
    const answered = this.#expectOfCopy("swapped");
    this.#post({ kind: "swap" });
    return answered;
  }

  /** The store that the oldest swap replaced is not read any more. */
  release(): void {
    if (this.#failure === undefined) this.#post({ kind: "release" });
  }

  async close(): Promise<void> {
    if (this.#failure === undefined) {
      const answered = this.#expect("closed");
      this.#post({ kind: "close" });
      await answered;
    }
    await this.#worker.terminate();
  }

  #post(request: WriterRequest, transfer: ArrayBuffer[] = []): void {
    this.#worker.postMessage(request, transfer);
  }

  #expect(expected: WriterAnswer["kind"]): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      this.#waiting = { expected, resolve, reject };
      this.#keepAlive();
    });
  }

  #expectOfCopy(expected: "copied" | "swapped"): Promise<void> {
    const failure = this.#failure ?? this.#copyFailure;
    if (failure !== undefined) return Promise.reject(failure);
    return new Promise((resolve, reject) => {
      this.#copying = { expected, resolve, reject };
      this.#keepAlive();
    });
  }

  /** The process stays alive as long as a caller waits. */
  #keepAlive(): void {
    if (this.#waiting === undefined && this.#copying === undefined) this.#worker.unref();
    else this.#worker.ref();
  }

  #answered(answer: WriterAnswer): void {
    switch (answer.kind) {
      case "copied":
      case "swapped":
        this.#endCopyStep()?.resolve();
        break;
      case "copy-failed":
        this.#copyFailure = new DefragmentError(answer.message);
        this.#endCopyStep()?.reject(this.#copyFailure);
        break;
      case "spare":
        this.#packer.takeBack(answer.memories);
        return;
      case "failed":
        if (this.#waiting === undefined) this.#fail(new BackendError(answer.message));
        else this.#endRequest()?.reject(new BackendError(answer.message));
        break;
      default: {
        if (answer.kind === "written") {
          this.#progress = answer.index;
          this.#tookMs = answer.tookMs;
        }
        const waiting = this.#endRequest();
        if (answer.kind === waiting?.expected) waiting.resolve();
        else waiting?.reject(new BackendError(`unexpected ${answer.kind}`));
      }
    }
    this.#keepAlive();
  }

  #endRequest(): Waiting | undefined {
    const waiting = this.#waiting;
    this.#waiting = undefined;
    return waiting;
  }

  #endCopyStep(): Waiting | undefined {
    const copying = this.#copying;
    this.#copying = undefined;
    return copying;
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#endRequest()?.reject(this.#failure);
    this.#endCopyStep()?.reject(this.#failure);
  }
}
