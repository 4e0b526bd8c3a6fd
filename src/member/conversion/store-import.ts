// SPDX-License-Identifier: Apache-2.0

import { threadUrl } from "../../base/thread-url.ts";
import type { Snapshot } from "../../core/raft/index.ts";
import { WorkerThread } from "../../platform/worker-thread.ts";
import type { ImportCalls, ImportJob } from "./import-thread.ts";

/** Builds a store from a database in a separate thread; returns the snapshot that describes it. */
export async function importInWorker(job: ImportJob): Promise<Snapshot> {
  const url = threadUrl("import-thread", import.meta.url);
  const thread = new WorkerThread<ImportCalls>(url, { name: "store import" });
  try {
    return await thread.call("importStore", job);
  } finally {
    await thread.stop();
  }
}
