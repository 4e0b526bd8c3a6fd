// SPDX-License-Identifier: Apache-2.0
//
// The thread that exports one committed state of the store: it answers each request with the next
// bytes.

import { invariant } from "../base/invariant.ts";
import { type SharedState, sharedView } from "../core/backend/index.ts";
import { BoltReader } from "../core/bolt/index.ts";
import { readRevisions, writeDatabase } from "../core/etcd-db/index.ts";
import type { Snapshot } from "../core/raft/index.ts";
import { transferring } from "../platform/call-channel.ts";
import { NodeDisk } from "../platform/node-disk.ts";
import { createSha256 } from "../platform/sha256.ts";
import { letOthersIn, yieldToOtherThreads } from "../platform/thread-priority.ts";
import { serveParentThread } from "../platform/worker-thread.ts";
import { exportRows } from "./export-rows.ts";
import { snapshotOf } from "./exported-snapshot.ts";
import { PageSnapshotExport } from "./page-snapshot-export.ts";
import { TemporaryFile } from "./temporary-file.ts";

/** What to export the store as: etcd's database, or its own pages, see `PageSnapshot`. */
export type ExportForm = "database" | "pages";

export interface ExportJob {
  readonly form: ExportForm;
  /** The temporary file. */
  readonly path: string;
  readonly chunkBytes: number;
  /** If there are any, the chunks are the database and its hash, encrypted to these keys of age. */
  readonly recipients?: readonly string[] | undefined;
}

/** The next bytes, or the end with the SHA-256 of all of them. */
export type ExportChunk =
  | { readonly kind: "chunk"; readonly bytes: Uint8Array<ArrayBuffer> }
  | { readonly kind: "end"; readonly hash: Uint8Array };

/** A state that can be read once, in order. */
interface Exported {
  readonly sizeBytes: number;
  readonly snapshot: Snapshot;
  /** Fills `target` with the next bytes, which is not longer than the rest. */
  read(target: Uint8Array): void;
  /** Ends the use of the store. */
  close(): void;
}

function exportDatabase(store: SharedState, file: TemporaryFile): Exported {
  const view = sharedView(store);
  const { sizeBytes } = writeDatabase(file, (writer) => exportRows(view, writer));
  const snapshot = snapshotOf(view);
  releaseStore();
  return { sizeBytes, snapshot, read: (target) => file.read(target), close: () => {} };
}

/** Returns the next response on each call, after the end the end again. */
type Chunks = (memory?: Uint8Array<ArrayBuffer>) => ExportChunk | Promise<ExportChunk>;

function plainChunks(exported: Exported, chunkBytes: number) {
  const digest = createSha256();
  let left = exported.sizeBytes;
  let hash: Uint8Array | undefined;
  return (memory?: Uint8Array<ArrayBuffer>) => {
    if (left === 0) {
      hash ??= digest.finish();
      return { kind: "end", hash } as const;
    }
    const size = Math.min(chunkBytes, left);
    const bytes = memory?.length === size ? memory : new Uint8Array(size);
    exported.read(bytes);
    left -= size;
    digest.update(bytes);
    return { kind: "chunk", bytes } as const;
  };
}

async function encryptedChunks(
  plain: ReturnType<typeof plainChunks>,
  recipients: readonly string[],
): Promise<Chunks> {
  const { encrypted } = await import("../platform/age.ts");
  function* snapshot(): Generator<Uint8Array> {
    let chunk = plain();
    for (; chunk.kind === "chunk"; chunk = plain()) yield chunk.bytes;
    yield chunk.hash;
  }
  const chunks = encrypted(snapshot(), recipients);
  const digest = createSha256();
  let hash: Uint8Array | undefined;
  return async () => {
    const { done, value } = await chunks.next();
    if (done === true) {
      hash ??= digest.finish();
      return { kind: "end", hash };
    }
    digest.update(value);
    return { kind: "chunk", bytes: new Uint8Array(value) };
  };
}

let exported: Exported | undefined;
let chunks: Chunks | undefined;

async function start({ form, path, chunkBytes, recipients = [] }: ExportJob, store: SharedState) {
  const file = new TemporaryFile(new NodeDisk(), path);
  exported =
    form === "pages"
      ? new PageSnapshotExport(store, releaseStore, file)
      : exportDatabase(store, file);
  const { sizeBytes, snapshot } = exported;
  const revision = form === "pages" ? 0 : readRevisions(new BoltReader(file.source)).current;
  const plain = plainChunks(exported, chunkBytes);
  chunks = recipients.length === 0 ? plain : await encryptedChunks(plain, recipients);
  return { sizeBytes, snapshot, revision };
}

/** `memory` may be used for the result. */
async function next(memory: Uint8Array<ArrayBuffer> | undefined): Promise<ExportChunk> {
  invariant(chunks !== undefined, "chunks are requested between start and close");
  const chunk = await chunks(memory);
  letOthersIn();
  return chunk.kind === "chunk" ? transferring(chunk, chunk.bytes.buffer) : chunk;
}

function close(): void {
  exported?.close();
  exported = undefined;
  chunks = undefined;
}

/** The pinned state is not read any more. */
function releaseStore(): void {
  parent.notify("releaseStore");
}

export interface ExportParent {
  releaseStore(): void;
}

const calls = { start, next, close };
export type ExportCalls = typeof calls;

yieldToOtherThreads();
const parent = serveParentThread<ExportParent>(calls);
