// SPDX-License-Identifier: Apache-2.0

import { threadUrl } from "../base/thread-url.ts";
import type { ReaderCalls } from "./reader-process.ts";
import { WorkerProcess } from "./worker-process.ts";

/** Longer than the time between two polls of a file, so that these keep one process. */
const IDLE_MS = 5000;
/** A read that takes longer fails. Its process is replaced, so that a remounted volume is read. */
export const READ_MS_MAX = 10_000;

export type FileReader = WorkerProcess<ReaderCalls>;

/** Reads files in a child process, which runs only while it is used. */
export function createFileReader(callMs?: number): FileReader {
  const url = threadUrl("reader-process", import.meta.url);
  return new WorkerProcess(url, { name: "file reader", idleMs: IDLE_MS, callMs });
}
