// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { threadUrl } from "../base/thread-url.ts";
import type { ImportAnswer, ImportJob } from "./import-thread.ts";

/** Builds a store from a database in a separate thread; returns the number of rows. */
export async function importInWorker(job: ImportJob): Promise<number> {
  const worker = new Worker(threadUrl("import-thread", import.meta.url), {
    workerData: job,
    name: "store import",
  });
  const ended = once(worker, "exit");
  const answered = Promise.withResolvers<ImportAnswer>();
  worker.on("message", answered.resolve);
  worker.on("error", answered.reject);
  worker.on("exit", () => answered.reject(new Error("the import thread exited early")));
  try {
    const answer = await answered.promise;
    if (answer.kind === "failed") throw new Error(answer.message);
    return answer.rows;
  } finally {
    void worker.terminate();
    await ended;
  }
}
