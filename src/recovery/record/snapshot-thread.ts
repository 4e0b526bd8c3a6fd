// SPDX-License-Identifier: Apache-2.0
//
// The thread that turns one snapshot of a member into a backup. It blocks on the disk, hashes and
// encrypts, none of which may delay the watch.

import { GrpcCode } from "../../api/rpc-errors.ts";
import { AUTH_KEYS, META_KEYS } from "../../api/storage-schema.ts";
import { equalBytes } from "../../base/bytes.ts";
import { type DiskFile, UNSYNCED_BYTES_MAX } from "../../base/contracts/disk.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { invariant } from "../../base/invariant.ts";
import { failureAdvice } from "../../client/failure-text.ts";
import { Client, type ClientOptions, RpcError, snapshotStream } from "../../client/index.ts";
import { BoltReader } from "../../core/bolt/index.ts";
import { type BucketEdit, editDatabase, readRevisions } from "../../core/etcd-db/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { serveParentThread } from "../../platform/worker-thread.ts";
import type { BackupChunk } from "../save/index.ts";
import type { EntryId } from "./change-log.ts";
import { headOf } from "./connect.ts";
import { CHUNK_BYTES } from "./limits.ts";
import { sampleOf, type Witness, witnessResultOf } from "./witnesses.ts";

export interface Download {
  readonly options: ClientOptions;
  readonly clusterId: bigint;
  readonly timeoutMs: number;
  readonly path: string;
  readonly witnesses: readonly Witness[];
}

const HASH_BYTES = 32;

let file: DiskFile | undefined;
let chunks: AsyncGenerator<BackupChunk> | undefined;

/** Returns what only the file knows: its revision, its history, and whether it has authentication enabled. */
async function download({ options, clusterId, timeoutMs, path, witnesses }: Download) {
  const disk = new NodeDisk();
  file = disk.open(path, "create", FILE_MODE);
  // The copy is not encrypted. Without a name, it does not outlast this thread, or a kill.
  disk.removeTree(path);
  const client = new Client(options);
  try {
    // After this read, the member has every revision that the log has.
    if ((await headOf(client)).clusterId !== clusterId)
      throw new Error("the member is of another cluster");
    await receive(client, file, timeoutMs);
  } catch (cause) {
    if (!(cause instanceof RpcError)) throw cause;
    const remedy =
      cause.code === GrpcCode.deadlineExceeded
        ? ". The link and the disk must carry 10 MB/s: run this command nearer to the member, or defragment the member"
        : "";
    throw new Error(
      `the snapshot, which may take ${timeoutMs} ms, failed: ${failureAdvice(cause)}${remedy}`,
    );
  } finally {
    client.close();
  }
  const reader = new BoltReader(file);
  const isEnabled = reader.bucket("auth")?.get(AUTH_KEYS.enabled)?.[0] === 1;
  const revision = readRevisions(reader).current;
  return {
    revision,
    isEnabled,
    witnessResult: witnessResultOf(witnesses, reader),
    sample: sampleOf(reader),
  };
}

async function receive(client: Client, target: DiskFile, timeoutMs: number): Promise<void> {
  const hash = createSha256();
  let trailer = new Uint8Array();
  let [size, synced] = [0, 0];
  // The member enforces the deadline, and so ends its read transaction even if this process hangs.
  await snapshotStream(
    client,
    { deadlineMs: Date.now() + timeoutMs },
    {
      onConnected: () => {},
      onPiece: ({ blob, remainingBytes }) => {
        if (blob.length === HASH_BYTES && Number(remainingBytes) === 0) {
          trailer = Uint8Array.from(blob);
          return;
        }
        hash.update(blob);
        target.write(blob, size);
        size += blob.length;
        if (size - synced < UNSYNCED_BYTES_MAX) return;
        // One large sync at the end would stall a WAL on the same disk, which may be etcd's.
        target.datasyncNow();
        synced = size;
      },
    },
  );
  if (!equalBytes(hash.finish(), trailer)) throw new Error("the snapshot does not match its hash");
}

/** Gives the snapshot its position in the change log, and returns its size. */
function place({ index, term }: EntryId, recipients: readonly string[]): number {
  invariant(file !== undefined, "a snapshot is downloaded first");
  const row = (key: Uint8Array, number: number) => {
    const value = Buffer.alloc(8);
    value.writeBigUInt64BE(BigInt(number));
    return { key, value };
  };
  const edits = new Map<string, BucketEdit>([
    ["meta", { puts: [row(META_KEYS.consistentIndex, index), row(META_KEYS.term, term)] }],
    // No watch reports a disarm, so an alarm would reject the writes of a replay.
    ["alarm", { drops: true, puts: [] }],
  ]);
  editDatabase(new BoltReader(file), file, edits);
  chunks = backupChunks(file, recipients);
  return file.size();
}

function* slices(source: DiskFile, endsWithHash: boolean): Generator<Uint8Array> {
  const [size, hash] = [source.size(), createSha256()];
  // Each slice is copied to the main thread before the next one is read. The cipher may keep its input.
  const buffer = new Uint8Array(CHUNK_BYTES);
  for (let at = 0; at < size; at += CHUNK_BYTES) {
    const bytes = buffer.subarray(0, source.readInto(buffer, at));
    if (endsWithHash) hash.update(bytes);
    yield endsWithHash ? bytes.slice() : bytes;
  }
  if (endsWithHash) yield hash.finish();
}

async function* backupChunks(source: DiskFile, recipients: readonly string[]) {
  const all =
    recipients.length === 0
      ? slices(source, false)
      : (await import("../../platform/age.ts")).encrypted(slices(source, true), recipients);
  const hash = createSha256();
  for await (const bytes of all) {
    hash.update(bytes);
    yield { kind: "chunk", bytes } as const;
  }
  yield { kind: "end", hash: hash.finish() } as const;
}

async function next(): Promise<BackupChunk> {
  const chunk = await chunks?.next();
  invariant(chunk?.done === false, "chunks are read after `place`, and up to their end");
  return chunk.value;
}

const calls = { download, place, next };
export type SnapshotCalls = typeof calls;

serveParentThread(calls);
