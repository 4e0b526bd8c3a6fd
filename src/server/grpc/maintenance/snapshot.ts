// SPDX-License-Identifier: Apache-2.0

import { CURRENT_SNAPSHOT } from "../../../api/current-snapshot.ts";
import { SnapshotRequest, SnapshotResponse } from "../../../api/gen/etcdserverpb.ts";
import { GrpcCode, rpcErrors } from "../../../api/rpc-errors.ts";
import type { Clock } from "../../../base/contracts/clock.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import { durationText } from "../../../base/duration-text.ts";
import { siBytes } from "../../../base/si-bytes.ts";
import { WireWriter } from "../../../base/wire-writer.ts";
import type { StreamCall, StreamListener } from "../../h2/index.ts";
import { singleRequest } from "../single-request.ts";

const CALLER = "grpc/maintenance/snapshot.ts";
/** Concurrent snapshots; each keeps a view of the store open. */
export const SNAPSHOTS_MAX = 4;
/** Measured memory of one export. The first never waits for it, so that a backup is always possible. */
const EXPORT_BYTES = 24 * 1024 * 1024;
/** Clients that wait for one of them to end; further ones are refused. */
const WAITING_MAX = 16;
/** A client that takes no data for this long is cancelled if another one waits. */
const STALLED_MS = 1000;
const STALLED =
  "snapshot: canceled, because the client stopped reading while others are waiting for a " +
  "snapshot; save it again without pauses";
/** Bytes of the database per message, as in etcd. */
const BLOB_BYTES = 32 * 1024;
/** The bytes before a blob's length: the tag of the message's third field. */
const BLOB_TAG = (3 << 3) | 2;
/** The size of the remaining bytes, the blob's tag and its length. */
const HEAD_BYTES_MAX = 32;

/** A database as bytes, a chunk at a time. */
export interface DatabaseStream {
  readonly sizeBytes: number;
  /** A returned chunk is overwritten after the next one was requested. */
  next(): Promise<
    | { readonly kind: "chunk"; readonly bytes: Uint8Array }
    | { readonly kind: "end"; readonly hash: Uint8Array }
  >;
  close(): void;
}

export interface SnapshotOptions {
  readonly clock: Clock;
  readonly delay: (delayMs: number) => Promise<void>;
  /** Exports the applied state; rejects with the operating system's error. */
  readonly open: (mustBeCurrent: boolean) => Promise<DatabaseStream>;
  /** Empty until the cluster version is decided. */
  readonly version: () => string;
  readonly failed: (error: Error) => void;
  readonly logger: Logger;
}

/** `etcdserverpb.Maintenance/Snapshot`: the state as a database of etcd, and its SHA-256. */
export class SnapshotService {
  readonly #options: SnapshotOptions;
  readonly #running = new Set<Reader>();
  #waiting = 0;

  constructor(options: SnapshotOptions) {
    this.#options = options;
  }

  readonly snapshot = (call: StreamCall): StreamListener => {
    const reader = new Reader(call, this.#options.clock);
    return singleRequest(call, {
      // The request has no fields, but must decode.
      read: (message) => void SnapshotRequest.decode(message),
      begin: () => void this.#run(reader),
      onCancel: () => reader.took(),
      onDrain: () => reader.took(),
    });
  };

  /** Sends everything; resolves when the call has ended, successfully or not. */
  async #run(reader: Reader): Promise<void> {
    const { call } = reader;
    try {
      if (!(await this.#enter(reader))) return;
      const database = await this.#options.open(call.metadata.get(CURRENT_SNAPSHOT) === "true");
      try {
        await this.#send(reader, database);
      } finally {
        database.close();
      }
    } catch (cause) {
      const error = cause instanceof Error ? cause : new Error(String(cause));
      this.#options.failed(error);
      if (!call.ended) call.fail(GrpcCode.internal, `snapshot: ${error.message}`);
    } finally {
      this.#running.delete(reader);
    }
  }

  /** Waits until fewer snapshots run; false if the call ended first. */
  async #enter(reader: Reader): Promise<boolean> {
    const { call } = reader;
    if (this.#waiting >= WAITING_MAX) {
      const { code, message } = rpcErrors.requestTooManyRequests;
      call.fail(code, message);
      return false;
    }
    this.#waiting++;
    while (!call.ended && !this.#reserve(call)) {
      const leftMs = this.#endStalled();
      if (leftMs > 0) await this.#options.delay(leftMs);
    }
    this.#waiting--;
    if (call.ended) return false;
    this.#running.add(reader);
    return true;
  }

  /** Whether another snapshot may run; its memory stays reserved until its call ends. */
  #reserve(call: StreamCall): boolean {
    const { size } = this.#running;
    return size === 0 || (size < SNAPSHOTS_MAX && call.tryReserveResponseBytes(EXPORT_BYTES));
  }

  /**
   * Cancels the snapshot whose client has been idle for longest, or returns when that will be
   * possible.
   */
  #endStalled(): number {
    const nowMs = this.#options.clock.monotonicMs();
    let slowest: Reader | undefined;
    let longestMs = 0;
    for (const reader of this.#running) {
      const idleMs = reader.idleMs(nowMs);
      if (idleMs <= longestMs) continue;
      slowest = reader;
      longestMs = idleMs;
    }
    if (slowest === undefined || longestMs < STALLED_MS) return STALLED_MS - longestMs;
    this.#running.delete(slowest);
    slowest.call.fail(GrpcCode.resourceExhausted, STALLED);
    slowest.took();
    return 0;
  }

  async #send(reader: Reader, database: DatabaseStream): Promise<void> {
    const { call } = reader;
    const { clock, logger } = this.#options;
    const version = this.#options.version();
    const beganMs = clock.monotonicMs();
    const { sizeBytes } = database;
    const fields = {
      "total-bytes": sizeBytes,
      size: siBytes(sizeBytes),
      "storage-version": version,
    };
    logger.log("info", CALLER, "sending database snapshot to client", fields);
    const tail = SnapshotResponse.encode({ version });
    let remainingBytes = database.sizeBytes;
    while (!call.ended) {
      const chunk = await database.next();
      if (call.ended) return;
      if (chunk.kind === "end") {
        call.write(SnapshotResponse.encode({ blob: chunk.hash, version }));
        call.end();
        const took = durationText(clock.monotonicMs() - beganMs);
        logger.log("info", CALLER, "successfully sent database snapshot to client", {
          ...fields,
          took,
        });
        return;
      }
      const messages: Uint8Array[][] = [];
      for (let at = 0; at < chunk.bytes.length; at += BLOB_BYTES) {
        const blob = chunk.bytes.subarray(at, at + BLOB_BYTES);
        remainingBytes -= blob.length;
        messages.push([blobHead(remainingBytes, blob.length), blob, tail]);
      }
      // The next chunk overwrites the one that was borrowed before.
      if (!call.lend(messages)) await reader.hasTaken();
    }
  }
}

/** A `SnapshotResponse` up to the start of its blob. */
function blobHead(remainingBytes: number, blobBytes: number): Uint8Array {
  const writer = new WireWriter(HEAD_BYTES_MAX);
  SnapshotResponse.write({ remainingBytes }, writer);
  writer.uint32(BLOB_TAG);
  writer.uint32(blobBytes);
  return writer.view();
}

/** A client, and how long it has taken no data. */
class Reader {
  readonly call: StreamCall;
  readonly #clock: Clock;
  #waiting = Promise.withResolvers<void>();
  /** Undefined while no data waits for the client. */
  #idleSinceMs: number | undefined;
  #leftBytes = 0;

  constructor(call: StreamCall, clock: Clock) {
    this.call = call;
    this.#clock = clock;
  }

  /** How long the client has not taken any data. */
  idleMs(nowMs: number): number {
    if (this.#idleSinceMs === undefined) return 0;
    const { bufferedBytes } = this.call;
    if (bufferedBytes !== this.#leftBytes) this.#idleSinceMs = nowMs;
    this.#leftBytes = bufferedBytes;
    return nowMs - this.#idleSinceMs;
  }

  /** It has taken the data, or nothing more is sent. */
  took(): void {
    this.#waiting.resolve();
  }

  /** Resolves at the next `took`, or at once if there was one since the last call. */
  async hasTaken(): Promise<void> {
    this.#idleSinceMs = this.#clock.monotonicMs();
    this.#leftBytes = this.call.bufferedBytes;
    await this.#waiting.promise;
    this.#idleSinceMs = undefined;
    this.#waiting = Promise.withResolvers<void>();
  }
}
