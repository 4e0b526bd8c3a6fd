// SPDX-License-Identifier: Apache-2.0

import {
  RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from "../../../api/gen/etcdserverpb.ts";
import { GrpcCode, type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import { invariant } from "../../../base/invariant.ts";
import { WireWriter } from "../../../base/wire-writer.ts";
import type { StreamCall, StreamListener } from "../../h2/index.ts";
import type { ReplicaHandle, Slices } from "../../replica/index.ts";
import type { Access } from "../auth/access.ts";
import { refusalStatus } from "../error-status.ts";
import { HeaderWriter } from "../response-header.ts";
import { type SingleRequest, singleRequest } from "../single-request.ts";
import type { SlowRequests } from "../slow-requests.ts";
import { writePairs, writeRangeEnd } from "./kv-encoding.ts";
import { type RangeChunk, RangeChunks } from "./range-chunks.ts";
import { SortedChunks } from "./sorted-chunks.ts";
import { checkRange } from "./validate.ts";

const TAG_RANGE_RESPONSE = 0x0a;
/** Room for an answer's header and end, and for the tag and the length of each pair. */
const FRAME_BYTES = 128;
const PAIR_HEAD_BYTES = 16;
/** Sorted streams at once: each holds its whole range. Further ones are refused. */
export const SORTED_STREAMS_MAX = 16;

export interface RangeStreamOptions {
  readonly replica: Pick<ReplicaHandle, "clusterId" | "memberId" | "store" | "status" | "read">;
  readonly slices: Slices;
  readonly access: Access;
  /** Called with the time that it took to read each chunk. */
  readonly times: Pick<SlowRequests, "now" | "rangeDone">;
  /** Target size of chunks. */
  readonly requestBytesMax: number;
}

/** `etcdserverpb.KV/RangeStream`: a range of any size in chunks, all of one revision. */
export class RangeStreamService {
  readonly #options: RangeStreamOptions;
  readonly #sorted = new Set<object>();

  constructor(options: RangeStreamOptions) {
    this.#options = options;
  }

  readonly rangeStream = (call: StreamCall): StreamListener =>
    singleRequest(call, new RangeStream(call, this.#options, this.#sorted));
}

/**
 * One stream. It reads the next chunk only when the client has taken the previous one, so it holds
 * at most one chunk and the endpoint's queue. A slow client holds no revision: each chunk is read
 * by key at the stream's revision, and if that is compacted, the stream ends with an error.
 */
class RangeStream implements SingleRequest {
  readonly #call: StreamCall;
  readonly #options: RangeStreamOptions;
  readonly #headers: HeaderWriter;
  #request: RangeRequest | undefined;
  #chunks: RangeChunks | SortedChunks | undefined;
  /** The sorted streams of all clients. */
  readonly #sorted: Set<object>;
  #headerRevision = 0;
  /** When reading the next chunk began. */
  #beganMs = 0;

  constructor(call: StreamCall, options: RangeStreamOptions, sorted: Set<object>) {
    this.#call = call;
    this.#sorted = sorted;
    this.#options = options;
    this.#headers = new HeaderWriter(options.replica.clusterId, options.replica.memberId);
  }

  read(message: Uint8Array): void {
    const request = RangeRequest.decode(message);
    request.key = Uint8Array.prototype.slice.call(request.key);
    request.rangeEnd = Uint8Array.prototype.slice.call(request.rangeEnd);
    this.#request = request;
  }

  begin(): void {
    const request = this.#request;
    invariant(request !== undefined, "a range stream begins with its request");
    const refusal = checkRange(request) ?? checkStreamable(request);
    if (refusal !== undefined) return this.#fail(refusal);
    if (request.serializable) return this.#start(request);
    this.#options.replica.read({
      serve: () => {
        if (!this.#call.ended) this.#start(request);
      },
      unserved: (reason) => this.#fail(refusalStatus[reason]),
    });
  }

  onCancel(): void {
    this.#close();
  }

  onDrain(): void {
    if (this.#request !== undefined && this.#mayRead(this.#request)) this.#goOn();
  }

  /** Checked again for each chunk; the stream fails if permission was revoked. */
  #mayRead(request: RangeRequest): boolean {
    const refusal = this.#options.access.range(this.#call, request);
    if (refusal !== undefined) this.#fail(refusal);
    return refusal === undefined;
  }

  #start(request: RangeRequest): void {
    if (!this.#mayRead(request)) return;
    const { store } = this.#options.replica;
    const { key, rangeEnd, revision, keysOnly } = request;
    if (store.bumpAfter(revision) !== undefined) return this.#fail(rpcErrors.compacted);
    const reader = store.reader(key, rangeEnd, { revision, keysOnly, holds: false });
    if (reader === "compacted") return this.#fail(rpcErrors.compacted);
    if (reader === "future") return this.#fail(rpcErrors.futureRev);
    this.#headerRevision = store.currentRevision;
    const { requestBytesMax } = this.#options;
    if (request.sortTarget === SortTarget.KEY) {
      this.#chunks = new RangeChunks(reader, request, requestBytesMax);
    } else {
      if (this.#sorted.size >= SORTED_STREAMS_MAX)
        return this.#fail(rpcErrors.requestTooManyRequests);
      this.#sorted.add(this);
      this.#chunks = new SortedChunks(store, request, requestBytesMax);
    }
    this.#goOn();
  }

  /** Reads until it has sent a chunk that the client has not taken yet. */
  #goOn(): void {
    if (this.#chunks === undefined) return;
    this.#beganMs = this.#options.times.now();
    const isTaken = this.#options.slices.run(this.#step, this.#call.peerAddress);
    if (!isTaken) this.#fail(rpcErrors.requestTooManyRequests);
  }

  readonly #step = (): boolean => {
    const chunk = this.#call.ended ? undefined : this.#chunks?.step();
    if (this.#call.ended || this.#chunks === undefined) return true;
    if (chunk === undefined) return false;
    const { times } = this.#options;
    times.rangeDone(chunk !== "compacted", this.#beganMs);
    this.#beganMs = times.now();
    if (chunk === "compacted") {
      this.#fail(rpcErrors.compacted);
      return true;
    }
    const takesMore = this.#call.write(this.#encode(chunk));
    if (chunk.last === undefined) return !takesMore;
    this.#close();
    this.#call.end();
    return true;
  };

  #encode(chunk: RangeChunk): Uint8Array {
    let bytes = FRAME_BYTES;
    for (const { start, end } of chunk.kvs) bytes += end - start + PAIR_HEAD_BYTES;
    const writer = new WireWriter(bytes);
    writer.uint32(TAG_RANGE_RESPONSE);
    const start = writer.open();
    if (chunk.last !== undefined) {
      this.#headers.write(writer, this.#headerRevision, this.#options.replica.status().term);
    }
    writePairs(writer, chunk, 0, chunk.kvs.length);
    if (chunk.last !== undefined) writeRangeEnd(writer, chunk.last);
    writer.close(start);
    return writer.view();
  }

  #close(): void {
    if (this.#chunks instanceof SortedChunks) this.#chunks.close();
    this.#chunks = undefined;
    this.#sorted.delete(this);
  }

  #fail({ code, message }: RpcError): void {
    this.#close();
    if (!this.#call.ended) this.#call.fail(code, message);
  }
}

/**
 * Whether etcd answers the range in chunks: without filters, and in the order of keys, or sorted by
 * something else as long as no order is named.
 */
function checkStreamable(request: RangeRequest): RpcError | undefined {
  const { sortOrder, sortTarget } = request;
  const isInOrder =
    sortOrder === SortOrder.NONE ||
    (sortOrder === SortOrder.ASCEND && sortTarget === SortTarget.KEY);
  if (!isInOrder) return unimplemented("RangeStream does not support custom sort orders");
  const isFiltered =
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0;
  return isFiltered ? unimplemented("RangeStream does not support revision filters") : undefined;
}

function unimplemented(message: string): RpcError {
  return { code: GrpcCode.unimplemented, message };
}
