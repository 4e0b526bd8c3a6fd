// SPDX-License-Identifier: Apache-2.0

import { Worker } from "node:worker_threads";
import { invariant } from "../base/invariant.ts";
import { threadUrl } from "../base/thread-url.ts";
import { waitWhile } from "../base/wait-while.ts";
import { leaveRemovedDirectory } from "../base/working-directory.ts";
import {
  type Area,
  after,
  newArea,
  newControlBlock,
  Word,
  type WriteControlBlock,
} from "./write-control-block.ts";

const AREA_BYTES = 1 << 20;
/** An area that grew beyond this for large batches is released after so many smaller ones in a row. */
const AREA_KEEP = { bytes: 4 << 20, jobs: 64 };
/** How long an unused thread is kept, so that the next WAL segment reuses it. */
const REST_MS = 2000;

/** One write. */
export interface WriteJob {
  readonly descriptor: number;
  readonly bytes: Uint8Array;
  readonly position: number;
  /** Zeros to write after the bytes. */
  readonly zeros: number;
  /** Whether everything written to the file has to be on the disk (fdatasync). */
  readonly isDurable: boolean;
  /** Gets the duration of the sync, as the thread measured it. */
  readonly synced?: ((durationMs: number) => void) | undefined;
  /** Written at the start of another file at the end of the job. */
  readonly receipt?: { readonly descriptor: number; readonly bytes: Uint8Array } | undefined;
}

interface Promised {
  readonly resolve: (writeMs: number) => void;
  readonly reject: (error: Error) => void;
}

/**
 * A thread that writes and syncs, so that a stalled disk does not block the main thread. Jobs pass
 * through shared memory: blocking briefly for one has less latency than the thread pool, whose
 * results arrive one event-loop iteration later.
 */
export class WriteThread {
  #control: WriteControlBlock = newControlBlock();
  #area: Area = newArea(AREA_BYTES);
  #worker: Worker | undefined;
  #promised: Promised | undefined;
  #synced: WriteJob["synced"];
  #isBusy = false;
  #smallJobs = 0;
  readonly #users = new Set<object>();
  #rest: NodeJS.Timeout | undefined;

  /** Whether a job is in progress: the next one has to wait. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** Starts the thread ahead of its first job. It ends again unless it soon gets a user. */
  prepare(): void {
    this.#worker ??= this.#start();
    this.use(this);
    this.leave(this);
  }

  /** The thread is kept while it has a user. */
  use(user: object): void {
    this.#users.add(user);
    clearTimeout(this.#rest);
  }

  leave(user: object): void {
    if (!this.#users.delete(user) || this.#users.size > 0) return;
    this.#rest = setTimeout(() => this.#stop(), REST_MS).unref();
  }

  /**
   * Blocks for `patienceMs` at most; then the result is a promise. The result is the time
   * that the write took without the sync, in milliseconds.
   */
  run(write: WriteJob, patienceMs: number): number | Promise<number> {
    invariant(!this.#isBusy, "a write before the end of the last one");
    this.#isBusy = true;
    this.#worker ??= this.#start();
    this.#put(write);
    this.#synced = write.synced;
    const { words } = this.#control;
    const before = Atomics.load(words, Word.asked);
    const job = after(before);
    Atomics.store(words, Word.asked, job);
    Atomics.notify(words, Word.asked);
    if (patienceMs > 0) waitWhile(words, Word.done, before, patienceMs);
    return this.#isDone(job) ? this.#end() : this.#promise();
  }

  /** If not, the thread will send a message when it is. */
  #isDone(job: number): boolean {
    const { words } = this.#control;
    if (Atomics.load(words, Word.done) === job) return true;
    Atomics.store(words, Word.awaited, job);
    // The job may have finished meanwhile, before or after the worker read `awaited`.
    if (Atomics.load(words, Word.done) !== job) return false;
    return Atomics.exchange(words, Word.awaited, 0) === job;
  }

  #put({ descriptor, bytes, position, zeros, isDurable, receipt }: WriteJob): void {
    const { words, numbers } = this.#control;
    const length = bytes.length + (receipt?.bytes.length ?? 0);
    this.#smallJobs = length > AREA_KEEP.bytes ? 0 : this.#smallJobs + 1;
    const isUnneeded = this.#area.length > AREA_KEEP.bytes && this.#smallJobs >= AREA_KEEP.jobs;
    if (length > this.#area.length || isUnneeded) {
      // Each new area costs the thread a garbage collection, so sizes double.
      this.#area = newArea(Math.max(AREA_BYTES, 2 ** Math.ceil(Math.log2(length))));
      this.#worker?.postMessage(this.#area);
      words[Word.hasNewArea] = 1;
    }
    this.#area.set(bytes);
    words[Word.descriptor] = descriptor;
    words[Word.length] = bytes.length;
    words[Word.receiptLength] = length - bytes.length;
    if (receipt !== undefined) {
      this.#area.set(receipt.bytes, bytes.length);
      words[Word.receiptDescriptor] = receipt.descriptor;
    }
    words[Word.zeros] = zeros;
    words[Word.isDurable] = isDurable ? 1 : 0;
    numbers[0] = position;
  }

  #promise(): Promise<number> {
    // Keeps the process alive until the write completes, also during shutdown.
    this.#worker?.ref();
    return new Promise((resolve, reject) => {
      this.#promised = { resolve, reject };
    });
  }

  /** Returns or throws the result of the job. */
  #end(): number {
    this.#isBusy = false;
    const { words, numbers } = this.#control;
    const errorBytes = words[Word.errorBytes] ?? 0;
    if (errorBytes === 0) {
      this.#synced?.(numbers[2] ?? 0);
      return numbers[1] ?? 0;
    }
    const { code, message } = JSON.parse(Buffer.from(this.#area.slice(0, errorBytes)).toString());
    throw Object.assign(new Error(message), { code });
  }

  #start(): Worker {
    const url = threadUrl("write-loop", import.meta.url);
    // A previous thread may not have exited yet, and must not see this one's writes.
    this.#control = newControlBlock();
    const workerData = { control: this.#control, area: this.#area };
    leaveRemovedDirectory();
    const worker = new Worker(url, { workerData, name: "log" });
    worker.on("message", () => {
      const { words } = this.#control;
      // The shared word says that a write is done; the message is only a reason to look.
      if (Atomics.load(words, Word.done) !== Atomics.load(words, Word.asked)) return;
      worker.unref();
      const promised = this.#promised;
      this.#promised = undefined;
      try {
        promised?.resolve(this.#end());
      } catch (error) {
        promised?.reject(error instanceof Error ? error : new Error(String(error)));
      }
    });
    const ended = (error: unknown): void => {
      if (this.#worker !== worker) return;
      this.#worker = undefined;
      this.#promised?.reject(new Error(`the WAL thread has exited: ${String(error)}`));
    };
    worker.on("error", ended);
    worker.on("exit", ended);
    // Only now, since a listener for messages keeps the process alive again.
    worker.unref();
    return worker;
  }

  #stop(): void {
    const worker = this.#worker;
    this.#worker = undefined;
    void worker?.terminate();
  }
}
