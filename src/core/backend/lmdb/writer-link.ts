// SPDX-License-Identifier: Apache-2.0

import { Worker } from "node:worker_threads";
import { errorText } from "../../../base/error-text.ts";
import { invariant } from "../../../base/invariant.ts";
import { threadUrl } from "../../../base/thread-url.ts";
import { leaveRemovedDirectory } from "../../../base/working-directory.ts";
import type { ScrubProgress } from "../backend.ts";
import { BackendError, DefragmentError } from "../backend.ts";
import type { IndexStep } from "../base-store.ts";
import type { OperationLog } from "../buffer/operation-log.ts";
import { OperationPacker, type PackedOperations } from "../buffer/packed-operations.ts";
import { CorruptionError } from "../corruption.ts";
import type {
  Found,
  IndexProgress,
  WriterAnswer,
  WriterData,
  WriterRequest,
} from "./lmdb-writer.ts";

type AnswerOf<Kind> = Extract<WriterAnswer, { kind: Kind }>;

interface Waiting {
  readonly expected: WriterAnswer["kind"];
  readonly resolve: (answer: WriterAnswer) => void;
  readonly reject: (error: Error) => void;
}

/**
 * The main thread's connection to the writer thread. There is one request at a time, and beside it
 * at most one copy.
 */
export class WriterLink {
  onCorruption: (corruption: CorruptionError) => void = () => {};
  /** Called for corruption that has aborted a transaction, which is repeated if this resolves with true. */
  correct: (corruption: CorruptionError) => Promise<boolean> = async () => false;
  /** Called for each `release`, when the file is closed. */
  onReleased: () => void = () => {};
  /** As of the last transaction. */
  dataBytes = 0;
  readonly #worker: Worker;
  readonly #packer = new OperationPacker();
  #waiting: Waiting | undefined;
  /** The caller that waits for a step of the copy. */
  #copying: Waiting | undefined;
  /** Why the copy has ended, until the next step is requested. */
  #copyFailure: DefragmentError | undefined;
  #failure: Error | undefined;
  /** The thread still runs after it, and has to be closed. */
  #corruption: CorruptionError | undefined;

  constructor(workerData: WriterData) {
    const url = threadUrl("lmdb-writer", import.meta.url);
    leaveRemovedDirectory();
    this.#worker = new Worker(url, { workerData, name: "backend writer" });
    this.#worker.unref();
    this.#worker.on("message", (answer: WriterAnswer) => this.#answered(answer));
    this.#worker.on("error", (error) =>
      this.#fail(
        new BackendError(`the writer thread failed: ${errorText(error)}`, { cause: error }),
      ),
    );
    this.#worker.on("exit", () => this.#fail(new BackendError("the writer thread has exited")));
  }

  async ready(): Promise<void> {
    await this.#expect("ready");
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
    return (await this.#transact({ kind: "write" })).tookMs;
  }

  /** Writes the next transaction of the index operations that were sent. */
  async writeIndex({
    pages,
    operationsMin,
  }: IndexStep): Promise<IndexProgress & { readonly tookMs: number }> {
    const { index, tookMs } = await this.#transact({
      kind: "index",
      step: { pages, operationsMin },
    });
    invariant(index !== undefined, "a step of the index reports its progress");
    return { ...index, tookMs };
  }

  async #transact(request: WriterRequest): Promise<AnswerOf<"written">> {
    for (;;) {
      const answered = this.#expect("written");
      this.#post(request);
      try {
        return await answered;
      } catch (error) {
        if (!(error instanceof CorruptionError) || this.#corruption !== undefined) throw error;
        if (await this.correct(error)) continue;
        this.#stopFor(error);
        throw error;
      }
    }
  }

  async scrub(): Promise<ScrubProgress> {
    const answered = this.#expect("scrubbed");
    this.#post({ kind: "scrub" });
    return (await answered).progress;
  }

  /** Starts a copy without gaps; from now on writes go to both. */
  async copy(spareBytes: number): Promise<void> {
    this.#copyFailure = undefined;
    const answered = this.#expectOfCopy("copied");
    this.#post({ kind: "copy", spareBytes });
    await answered;
  }

  /**
   * Puts the copy in place. No writes may happen meanwhile. Rejects with a `DefragmentError` if
   * nothing has changed; after any other error no more writes are possible. Resolves with the memory
   * of the copy's checksums.
   */
  async swap(): Promise<SharedArrayBuffer> {
    const answered = this.#expectOfCopy("swapped");
    this.#post({ kind: "swap" });
    return (await answered).checksums;
  }

  /** The store that the oldest swap replaced is not read any more. */
  release(): void {
    if (this.#failure === undefined) this.#post({ kind: "release" });
  }

  /** Later transactions do not save their checksums. */
  leaveDirectory(): void {
    if (this.#failure === undefined) this.#post({ kind: "leave" });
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

  #expect<Kind extends WriterAnswer["kind"]>(expected: Kind): Promise<AnswerOf<Kind>> {
    const failure = this.#failure ?? (expected === "closed" ? undefined : this.#corruption);
    if (failure !== undefined) return Promise.reject(failure);
    return new Promise((resolve, reject) => {
      this.#waiting = { expected, resolve: resolve as Waiting["resolve"], reject };
      this.#keepAlive();
    });
  }

  #expectOfCopy<Kind extends "copied" | "swapped">(expected: Kind): Promise<AnswerOf<Kind>> {
    const failure = this.#failure ?? this.#corruption ?? this.#copyFailure;
    if (failure !== undefined) return Promise.reject(failure);
    return new Promise((resolve, reject) => {
      this.#copying = { expected, resolve: resolve as Waiting["resolve"], reject };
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
        this.#endCopyStep()?.resolve(answer);
        break;
      case "copy-failed":
        this.#copyFailure = new DefragmentError(answer.message, { cause: revived(answer.found) });
        this.#endCopyStep()?.reject(this.#copyFailure);
        break;
      case "spare":
        this.#packer.takeBack(answer.memories);
        return;
      case "released":
        return this.onReleased();
      case "failed": {
        const { found, message, isUnreadablePage, isHarmless } = answer;
        const error =
          revived(found) ?? Object.assign(new BackendError(message), { isUnreadablePage });
        this.#failed(error, isHarmless);
        break;
      }
      default: {
        if ("dataBytes" in answer) this.dataBytes = answer.dataBytes;
        const waiting = this.#endRequest();
        if (answer.kind === waiting?.expected) waiting.resolve(answer);
        else waiting?.reject(new BackendError(`unexpected ${answer.kind}`));
      }
    }
    this.#keepAlive();
  }

  #failed(error: Error, isHarmless: boolean): void {
    if (this.#corruption !== undefined) return;
    if (error instanceof CorruptionError && !isHarmless) this.#stopFor(error);
    else if (this.#waiting === undefined) return this.#fail(error);
    this.#endRequest()?.reject(error);
  }

  #stopFor(corruption: CorruptionError): void {
    this.onCorruption(corruption);
    this.#corruption = corruption;
    this.#endCopyStep()?.reject(corruption);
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

function revived(found: Found | undefined): CorruptionError | undefined {
  return found && new CorruptionError(found.message, found.details);
}
