// SPDX-License-Identifier: Apache-2.0
//
// The thread that sorts staged rows: it receives segments in turn and returns them. In between it
// sleeps, without an event loop.

import type { MessagePort } from "node:worker_threads";
import { workerData } from "node:worker_threads";
import { DiskError } from "../base/contracts/disk.ts";
import { errorText } from "../base/error-text.ts";
import { NodeDisk } from "../platform/node-disk.ts";
import { RunSorter } from "./run-sorter.ts";
import { NO_TABLE, Segment, TASKS } from "./segment.ts";

export interface SorterJob {
  /** The existing, empty file for the runs. */
  readonly path: string;
  readonly memory: readonly SharedArrayBuffer[];
  /** Where a failure is reported. */
  readonly failures: MessagePort;
}

/** An error of the disk keeps its fields, so that it reads like one of the waiting thread. */
export type SorterFailure =
  | {
      readonly kind: "disk";
      readonly operation: string;
      readonly path: string;
      readonly code: string | undefined;
      readonly message: string;
    }
  | { readonly kind: "other"; readonly message: string };

function failureOf(error: unknown): SorterFailure {
  if (error instanceof DiskError) {
    const { operation, path, code, cause } = error;
    return { kind: "disk", operation, path, code, message: errorText(cause) };
  }
  return { kind: "other", message: errorText(error) };
}

function serve(job: SorterJob, segments: readonly Segment[]): void {
  const sorter = new RunSorter(new NodeDisk().open(job.path, "write"));
  for (;;) {
    for (const segment of segments) {
      segment.awaitStager();
      if (segment.task === TASKS.sort) sorter.sort(segment);
      else sorter.fill(segment);
      const isEnd = segment.task === TASKS.fill && segment.table === NO_TABLE;
      segment.giveBack();
      if (isEnd) return;
    }
  }
}

const job: SorterJob = workerData;
const segments = job.memory.map((memory) => new Segment(memory));
try {
  serve(job, segments);
} catch (error) {
  job.failures.postMessage(failureOf(error));
  for (const segment of segments) segment.abandon();
}
