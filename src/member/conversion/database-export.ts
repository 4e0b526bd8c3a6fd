// SPDX-License-Identifier: Apache-2.0

import { invariant } from "../../base/invariant.ts";
import type { PinnedView } from "../../core/backend/index.ts";
import { BoltWriter, type FinishedBolt } from "../../core/bolt/index.ts";
import { DatabaseWriter } from "../../core/etcd-db/index.ts";
import { letOthersIn } from "../../platform/let-others-in.ts";
import { exportSteps } from "./export-rows.ts";

type View = Pick<PinnedView, "scan">;

/**
 * One state as a database of etcd, without a file (ADR 67). The meta pages come first but depend on
 * all others, so the constructor lays out the whole database once and keeps only them.
 */
export class DatabaseExport {
  readonly sizeBytes: number;
  readonly #steps: Generator<void, FinishedBolt>;
  /** Holds the bytes that are produced but not read: at most one read and one step. */
  #pending = new Uint8Array(0);
  #pendingBytes = 0;

  /** The view must stay open until everything is read. */
  constructor(view: View) {
    const layout = databaseSteps(view, letOthersIn);
    let step = layout.next();
    while (step.done !== true) step = layout.next();
    this.sizeBytes = step.value.sizeBytes;
    this.#append(step.value.metaPages);
    this.#steps = databaseSteps(view, (pages) => this.#append(pages));
  }

  /** Fills `target`, which is not longer than the rest, with the next bytes. */
  read(target: Uint8Array): void {
    while (this.#pendingBytes < target.length && this.#steps.next().done !== true);
    invariant(this.#pendingBytes >= target.length, "both passes give the same pages");
    target.set(this.#pending.subarray(0, target.length));
    this.#pending.copyWithin(0, target.length, this.#pendingBytes);
    this.#pendingBytes -= target.length;
  }

  #append(pages: Uint8Array): void {
    const end = this.#pendingBytes + pages.length;
    if (end > this.#pending.length) {
      const larger = new Uint8Array(Math.max(end, 2 * this.#pending.length));
      larger.set(this.#pending);
      this.#pending = larger;
    }
    this.#pending.set(pages, this.#pendingBytes);
    this.#pendingBytes = end;
  }
}

/** `write` borrows the pages after the two metas, in order. */
function* databaseSteps(
  view: View,
  write: (pages: Uint8Array) => void,
): Generator<void, FinishedBolt> {
  const bolt = new BoltWriter({ write });
  const writer = new DatabaseWriter(bolt);
  yield* exportSteps(view, writer);
  writer.finish();
  return bolt.finish();
}
