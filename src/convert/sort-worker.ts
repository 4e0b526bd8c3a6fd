// SPDX-License-Identifier: Apache-2.0

import { MessageChannel, receiveMessageOnPort, Worker } from "node:worker_threads";
import { DiskError } from "../base/contracts/disk.ts";
import { threadUrl } from "../base/thread-url.ts";
import { NO_TABLE, type Segment, TASKS } from "./segment.ts";
import { createSegments, type Sorter } from "./sorter.ts";
import type { SorterFailure, SorterJob } from "./sorter-thread.ts";

/** Views of rows, to which there must be no other references. */
const NURSERY_MIB = 3;

/**
 * Sorts staged rows in a separate thread. The threads exchange the segments and sleep while they
 * wait.
 */
export class SortWorker implements Sorter {
  readonly segments: readonly [Segment, Segment];
  readonly #worker: Worker;
  readonly #failures: MessageChannel;

  /** `path`: an empty file that nothing else writes to. */
  constructor(path: string, recordBytes: number) {
    this.segments = createSegments(recordBytes);
    this.#failures = new MessageChannel();
    this.#failures.port1.unref();
    const failures = this.#failures.port2;
    const memory = this.segments.map((segment) => segment.memory);
    const job: SorterJob = { path, memory, failures };
    this.#worker = new Worker(threadUrl("sorter-thread", import.meta.url), {
      workerData: job,
      transferList: [failures],
      name: "row sorter",
      resourceLimits: { maxYoungGenerationSizeMb: NURSERY_MIB },
    });
    this.#worker.unref();
    // A caller that waits for a segment gets the error; otherwise it does not matter.
    this.#worker.on("error", () => {});
  }

  sort(segment: Segment): void {
    segment.giveToSorter(TASKS.sort);
  }

  settle(segment: Segment): void {
    if (!segment.awaitSorter()) throw this.#failure();
  }

  *drain(next: Segment): Generator<Segment> {
    const others = this.segments.filter((segment) => segment !== next);
    const inTurn = [next, ...others];
    for (const segment of inTurn) this.#fill(segment);
    for (;;) {
      for (const segment of inTurn) {
        this.settle(segment);
        if (segment.table === NO_TABLE) return;
        yield segment;
        this.#fill(segment);
      }
    }
  }

  close(): void {
    this.#failures.port1.close();
    void this.#worker.terminate();
  }

  #fill(segment: Segment): void {
    segment.giveToSorter(TASKS.fill);
  }

  #failure(): Error {
    const failure: SorterFailure | undefined = receiveMessageOnPort(this.#failures.port1)?.message;
    if (failure?.kind !== "disk") {
      return new Error(failure?.message ?? "the thread that sorts rows has failed");
    }
    const { operation, path, code, message } = failure;
    return new DiskError(operation, path, Object.assign(new Error(message), { code }));
  }
}
