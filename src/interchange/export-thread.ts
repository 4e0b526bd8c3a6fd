// SPDX-License-Identifier: Apache-2.0
//
// The thread that exports one committed state of the store: it answers each request with the next
// bytes.

import { parentPort, workerData } from "node:worker_threads";
import { errorText } from "../base/error-text.ts";
import { invariant } from "../base/invariant.ts";
import { openLmdbView } from "../core/backend/index.ts";
import { writeDatabase } from "../core/etcd-db/index.ts";
import type { Snapshot } from "../core/raft/index.ts";
import { NodeDisk } from "../platform/node-disk.ts";
import { createSha256 } from "../platform/sha256.ts";
import { letOthersIn, yieldToOtherThreads } from "../platform/thread-priority.ts";
import { exportRows } from "./export-rows.ts";
import { snapshotOf } from "./exported-snapshot.ts";
import { ImageExport } from "./image-export.ts";
import { TemporaryFile } from "./temporary-file.ts";

/** What to export the store as: etcd's database, or its own pages, see `StoreImage`. */
export type ExportForm = "database" | "image";

export interface ExportJob {
  readonly form: ExportForm;
  /** The store's directory. */
  readonly store: string;
  /** The temporary file. */
  readonly path: string;
  readonly chunkBytes: number;
}

/** Requests the next chunk, after the end the end again; or ends the thread. */
export type ExportRequest =
  /** `room`: memory that may be used for the answer. */
  | { readonly kind: "next"; readonly room: Uint8Array<ArrayBuffer> | undefined }
  | { readonly kind: "close" };

export type ExportAnswer =
  | { readonly kind: "written"; readonly sizeBytes: number; readonly snapshot: Snapshot }
  | { readonly kind: "chunk"; readonly bytes: Uint8Array<ArrayBuffer> }
  /** The end: the SHA-256 of everything. */
  | { readonly kind: "end"; readonly hash: Uint8Array }
  | { readonly kind: "failed"; readonly message: string };

/** A state that can be read once, in order. */
interface Exported {
  readonly sizeBytes: number;
  readonly snapshot: Snapshot;
  /** Fills `target` with the next bytes, which is not longer than the rest. */
  read(target: Uint8Array): void;
  /** Ends the use of the store. */
  close(): void;
}

function exportDatabase(store: string, file: TemporaryFile): Exported {
  const view = openLmdbView(store);
  const { sizeBytes } = writeDatabase(file, (writer) => exportRows(view, writer));
  const snapshot = snapshotOf(view);
  view.close();
  return { sizeBytes, snapshot, read: (target) => file.read(target), close: () => {} };
}

function serve({ form, store, path, chunkBytes }: ExportJob): void {
  yieldToOtherThreads();
  const port = parentPort;
  invariant(port !== null, "the export runs in a thread of its own");
  const disk = new NodeDisk();
  const file = new TemporaryFile(disk, path);
  const exported =
    form === "image" ? new ImageExport(disk, store, file) : exportDatabase(store, file);
  const { sizeBytes, snapshot } = exported;
  const answer = (message: ExportAnswer): void => port.postMessage(message);
  const digest = createSha256();
  let left = sizeBytes;
  let hash: Uint8Array | undefined;
  port.on("message", (request: ExportRequest) => {
    if (request.kind === "close") {
      exported.close();
      // Requests that are still on their way get no answer.
      port.removeAllListeners("message");
      port.close();
      return;
    }
    if (left === 0) {
      hash ??= digest.finish();
      answer({ kind: "end", hash });
      return;
    }
    const size = Math.min(chunkBytes, left);
    const bytes = request.room?.length === size ? request.room : new Uint8Array(size);
    exported.read(bytes);
    left -= size;
    digest.update(bytes);
    letOthersIn();
    port.postMessage({ kind: "chunk", bytes } satisfies ExportAnswer, [bytes.buffer]);
  });
  answer({ kind: "written", sizeBytes, snapshot });
}

try {
  serve(workerData);
} catch (error) {
  const message = errorText(error);
  parentPort?.postMessage({ kind: "failed", message } satisfies ExportAnswer);
}
