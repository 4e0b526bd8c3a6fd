// SPDX-License-Identifier: Apache-2.0
//
// The thread that exports one committed state of the store: it answers each request with the next
// bytes.

import { invariant } from "../../base/invariant.ts";
import { PageSnapshot, type SharedState, sharedView } from "../../core/backend/index.ts";
import { transferring } from "../../platform/call-channel.ts";
import { letOthersIn } from "../../platform/let-others-in.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { serveParentThread } from "../../platform/worker-thread.ts";
import { DatabaseExport } from "./database-export.ts";
import { revisionOf, snapshotOf } from "./exported-snapshot.ts";

/** What to export the store as: etcd's database, or its own pages, see `PageSnapshot`. */
export type ExportForm = "database" | "pages";

export interface ExportJob {
  readonly form: ExportForm;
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
  /** Fills `target` with the next bytes, which is not longer than the rest. */
  read(target: Uint8Array): void;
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
    if (left === 0) parent.notify("releaseStore");
    digest.update(bytes);
    return { kind: "chunk", bytes } as const;
  };
}

async function encryptedChunks(
  plain: ReturnType<typeof plainChunks>,
  recipients: readonly string[],
): Promise<Chunks> {
  const { encrypted } = await import("../../platform/age.ts");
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

let chunks: Chunks | undefined;

async function start({ form, chunkBytes, recipients = [] }: ExportJob, store: SharedState) {
  const view = sharedView(store);
  const exported = form === "pages" ? new PageSnapshot(store) : new DatabaseExport(view);
  const plain = plainChunks(exported, chunkBytes);
  chunks = recipients.length === 0 ? plain : await encryptedChunks(plain, recipients);
  return { sizeBytes: exported.sizeBytes, snapshot: snapshotOf(view), revision: revisionOf(view) };
}

/** `memory` may be used for the result. */
async function next(memory: Uint8Array<ArrayBuffer> | undefined): Promise<ExportChunk> {
  invariant(chunks !== undefined, "chunks are requested after the start");
  const chunk = await chunks(memory);
  letOthersIn();
  return chunk.kind === "chunk" ? transferring(chunk, chunk.bytes.buffer) : chunk;
}

export interface ExportParent {
  /** The pinned state is not read any more. */
  releaseStore(): void;
}

const calls = { start, next };
export type ExportCalls = typeof calls;

const parent = serveParentThread<ExportParent>(calls);
