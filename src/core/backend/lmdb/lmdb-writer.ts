// SPDX-License-Identifier: Apache-2.0
//
// The writer thread: executes the main thread's operations and, in between, makes the copy for a
// defragmentation, see lmdb/compaction.ts.

import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { errorText } from "../../../base/error-text.ts";
import { failpoint } from "../../../base/failpoint.ts";
import { freeBytes } from "../../../base/free-bytes.ts";
import { allowIncrementalCollection } from "../../../base/incremental-collection.ts";
import { invariant } from "../../../base/invariant.ts";
import type { ScrubProgress } from "../backend.ts";
import type { IndexStep } from "../base-store.ts";
import { type PackedOperations, spareOf } from "../buffer/packed-operations.ts";
import { type RowPosition, SortedOperations } from "../buffer/sorted-operations.ts";
import { CorruptionError, isUnreadablePage } from "../corruption.ts";
import { PageChecksums } from "../pages/checksums.ts";
import { StoreCopy } from "./compaction.ts";
import { LmdbEnvironment } from "./environment.ts";

export interface IndexProgress {
  readonly written: number;
  /** The first row that is still to be written; undefined when all are. */
  readonly next: RowPosition | undefined;
}

export interface WriterData {
  readonly store: string;
  readonly checksums: SharedArrayBuffer;
}

export type WriterRequest =
  /** A part of the operations for the next `write`, or for the next part of the index; not answered. */
  | { readonly kind: "pack"; readonly lane: "rows" | "index"; readonly pack: PackedOperations }
  | { readonly kind: "write" }
  /** Writes the next operations on the index, in key order. */
  | { readonly kind: "index"; readonly step: IndexStep }
  | { readonly kind: "scrub" }
  /** Answered by `copied` or `copy-failed`; requests sent meanwhile are answered first. */
  | { readonly kind: "copy"; readonly spareBytes: number }
  /** Puts the copy in place. */
  | { readonly kind: "swap" }
  /** The store from before a swap is not read any more; answered by `released`. */
  | { readonly kind: "release" }
  /** Another store gets the directory; not answered. */
  | { readonly kind: "leave" }
  | { readonly kind: "close" };

export type WriterAnswer =
  | { readonly kind: "ready"; readonly dataBytes: number }
  | {
      readonly kind: "written";
      readonly tookMs: number;
      readonly dataBytes: number;
      readonly index?: IndexProgress;
    }
  /** Not awaited: the memory of packs that were executed. */
  | { readonly kind: "spare"; readonly memories: readonly ArrayBuffer[] }
  /** Not awaited: the file from before a swap is closed. */
  | { readonly kind: "released" }
  | { readonly kind: "copied" }
  /** The copy has ended, and the store is unchanged. */
  | { readonly kind: "copy-failed"; readonly message: string; readonly found?: Found | undefined }
  | { readonly kind: "swapped"; readonly checksums: SharedArrayBuffer }
  | { readonly kind: "scrubbed"; readonly progress: ScrubProgress }
  | { readonly kind: "closed" }
  /** `isHarmless`: the request has changed nothing, so others may follow. */
  | {
      readonly kind: "failed";
      readonly message: string;
      readonly found?: Found | undefined;
      readonly isUnreadablePage: boolean;
      readonly isHarmless: boolean;
    };

/** A `CorruptionError` on its way to the main thread. */
export type Found = Pick<CorruptionError, "message" | "details">;

function foundIn(error: unknown): Found | undefined {
  return error instanceof CorruptionError
    ? { message: error.message, details: error.details }
    : undefined;
}

class WriterThread {
  readonly #port: MessagePort;
  readonly #store: string;
  #environment: LmdbEnvironment;
  readonly #packs: Record<"rows" | "index", Uint8Array<ArrayBuffer>[]> = { rows: [], index: [] };
  /** The part of the index that is being written. */
  #flush: { readonly operations: SortedOperations; written: number } | undefined;
  #copy: StoreCopy | undefined;
  /** Stores that copies have replaced and that may still be read, oldest first. */
  readonly #replaced: LmdbEnvironment[] = [];

  constructor(port: MessagePort, { store, checksums }: WriterData) {
    this.#port = port;
    this.#store = store;
    this.#environment = new LmdbEnvironment(store, new PageChecksums(checksums));
    this.#environment.keeper.saveIn(store);
  }

  get dataBytes(): number {
    return this.#environment.dataCount.bytes;
  }

  serve(request: WriterRequest): void {
    switch (request.kind) {
      case "pack": {
        const { memory, usedBytes } = request.pack;
        this.#packs[request.lane].push(new Uint8Array(memory, 0, usedBytes));
        return;
      }
      case "write":
        return this.#write();
      case "index":
        return this.#writeIndex(request.step);
      case "scrub":
        return this.#scrub();
      case "copy":
        return this.#beginCopy(request.spareBytes);
      case "swap":
        return this.#swap();
      case "release":
        void this.#replaced
          .shift()
          ?.close()
          .then(() => this.#answer({ kind: "released" }));
        return;
      case "leave":
        return this.#environment.keeper.close();
      case "close":
        void this.#close();
    }
  }

  #answer(message: WriterAnswer, transfer: ArrayBuffer[] = []): void {
    this.#port.postMessage(message, transfer);
  }

  #fail(error: unknown, isHarmless = !this.#environment.keeper.isBehind): void {
    this.#answer({
      kind: "failed",
      message: errorText(error),
      found: foundIn(error),
      isUnreadablePage: isUnreadablePage(error),
      isHarmless,
    });
  }

  #scrub(): void {
    try {
      this.#answer({ kind: "scrubbed", progress: this.#environment.keeper.scrub() });
    } catch (error) {
      this.#fail(error);
    }
  }

  #write(): void {
    const { rows } = this.#packs;
    const beganMs = performance.now();
    try {
      this.#environment.write(rows);
      this.#answer({
        kind: "written",
        tookMs: performance.now() - beganMs,
        dataBytes: this.dataBytes,
      });
    } catch (error) {
      this.#fail(error);
      return;
    }
    this.#follow((copy) => copy.follow(rows));
    this.#free("rows");
  }

  #writeIndex({ pages, operationsMin }: IndexStep): void {
    this.#flush ??= { operations: new SortedOperations(this.#packs.index), written: 0 };
    const { operations, written: from } = this.#flush;
    const beganMs = performance.now();
    let to = Math.min(from + operationsMin, operations.length);
    try {
      to = Math.max(to, this.#environment.indexStepEnd(operations, from, pages));
      this.#environment.writeIndex(operations, from, to);
    } catch (error) {
      this.#fail(error);
      return;
    }
    this.#flush.written = to;
    const index = { written: to, next: operations.rowAt(to) };
    this.#answer({
      kind: "written",
      tookMs: performance.now() - beganMs,
      dataBytes: this.dataBytes,
      index,
    });
    this.#follow((copy) => copy.followIndex(operations, from, to));
    if (to < operations.length) return;
    this.#flush = undefined;
    this.#free("index");
  }

  #follow(repeat: (copy: StoreCopy) => void): void {
    try {
      if (this.#copy !== undefined) repeat(this.#copy);
    } catch (error) {
      this.#giveUp(error);
    }
  }

  #free(lane: "rows" | "index"): void {
    const packs = this.#packs[lane].splice(0);
    const memories = spareOf(packs);
    if (memories.length > 0) this.#answer({ kind: "spare", memories }, memories);
    // This thread allocates too little for its garbage collector to run soon.
    for (const pack of packs) freeBytes(pack);
  }

  #beginCopy(spareBytes: number): void {
    failpoint("defragBeforeCopy");
    try {
      this.#copy = new StoreCopy(this.#environment, this.#store, spareBytes);
      this.#continue(this.#copy);
    } catch (error) {
      this.#giveUp(error);
    }
  }

  /** One step per turn, so that requests are handled in between. */
  #continue(copy: StoreCopy): void {
    setImmediate(() => {
      if (this.#copy !== copy) return;
      try {
        copy.step();
      } catch (error) {
        return this.#giveUp(error);
      }
      if (copy.isComplete) this.#answer({ kind: "copied" });
      else this.#continue(copy);
    });
  }

  #giveUp(error: unknown): void {
    const copy = this.#copy;
    this.#copy = undefined;
    const answer = (): void =>
      this.#answer({ kind: "copy-failed", message: errorText(error), found: foundIn(error) });
    if (copy === undefined) answer();
    else void copy.discard().then(answer, answer);
  }

  #swap(): void {
    const copy = this.#copy;
    // A commit after the copy was complete may have filled the disk.
    if (copy === undefined) return;
    try {
      copy.place();
    } catch (error) {
      if (copy.isPlaced) this.#fail(error, false);
      else this.#giveUp(error);
      return;
    }
    this.#copy = undefined;
    this.#replaced.push(this.#environment);
    this.#environment = copy.environment;
    this.#answer({ kind: "swapped", checksums: copy.environment.checksums.memory });
  }

  async #close(): Promise<void> {
    const copy = this.#copy;
    this.#copy = undefined;
    if (copy !== undefined) {
      await copy.discard();
      this.#answer({ kind: "copy-failed", message: "the backend is closed" });
    }
    for (const environment of this.#replaced) await environment.close();
    await this.#environment.close();
    this.#answer({ kind: "closed" });
    this.#port.close();
  }
}

function start(): void {
  const port = parentPort;
  invariant(port !== null, "the writer runs in a thread of its own");
  allowIncrementalCollection();
  const thread = new WriterThread(port, workerData);
  port.on("message", (request: WriterRequest) => thread.serve(request));
  port.postMessage({ kind: "ready", dataBytes: thread.dataBytes } satisfies WriterAnswer);
}

start();
