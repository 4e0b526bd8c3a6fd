// SPDX-License-Identifier: Apache-2.0

import {
  RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from "../../../api/gen/etcdserverpb.ts";
import { GrpcCode, type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import type { Cancel, Timers } from "../../../base/contracts/timers.ts";
import { invariant } from "../../../base/invariant.ts";
import { WireWriter } from "../../../base/wire-writer.ts";
import { SlicedRange } from "../../../core/apply/index.ts";
import type { MvccStore } from "../../../core/mvcc/index.ts";
import { SMALL_RESPONSE_BYTES, type StreamCall, type StreamListener } from "../../h2/index.ts";
import type { ReplicaHandle } from "../../replica/index.ts";
import type { Access } from "../auth/access.ts";
import { refusalStatus } from "../error-status.ts";
import { HeaderWriter } from "../response-header.ts";
import { type SingleRequest, singleRequest } from "../single-request.ts";
import type { SlowRequests } from "../slow-requests.ts";
import { writePairs, writeRangeEnd } from "./kv-encoding.ts";
import type { LongReads, StoreReads } from "./long-reads.ts";
import { type RangeChunk, RangeChunks } from "./range-chunks.ts";
import { checkRange } from "./validate.ts";

/** Keys visited in one step: less than a millisecond. */
const ROWS_PER_STEP = 1000;

const TAG_RANGE_RESPONSE = 0x0a;
/** Room for an answer's header and end, and for the tag and the length of each pair. */
const FRAME_BYTES = 128;
const PAIR_HEAD_BYTES = 16;
/** Keys that are visited to find out whether a range is small. */
const SMALL_ROWS = 1000;
/** Sorted streams at once: each holds its whole range. Further ones are refused. */
export const SORTED_STREAMS_MAX = 16;
/** How often, and for how long, a stream that waits for memory checks for it. */
const MEMORY_CHECK_MS = 50;
const MEMORY_WAIT_MS_MAX = 30_000;
const NO_MEMORY: RpcError = {
  code: GrpcCode.resourceExhausted,
  message:
    "etcdx: responses to slow clients use too much memory (see --memory-limit): try again later",
};

export interface RangeStreamOptions {
  readonly replica: Pick<ReplicaHandle, "clusterId" | "memberId" | "store" | "status" | "read">;
  readonly longReads: LongReads;
  readonly access: Access;
  readonly timers: Pick<Timers, "after">;
  /** Called with the time that it took to read each chunk. */
  readonly times: Pick<SlowRequests, "now" | "rangeDone">;
  /** Target size of chunks. */
  readonly requestBytesMax: number;
  /** Memory that is reserved for building a chunk: the target size and one pair. */
  readonly chunkBytesMax: number;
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
 * One stream. It reads the next chunk only when the client has taken the previous one and there is
 * memory for it, so it holds at most one chunk and the endpoint's queue. A slow client holds no revision: each chunk is read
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
  /** `small`: the whole range is so small that it never waits for memory. */
  #memory: "unknown" | "small" | "needed" | "reserved" = "unknown";
  #waitedMs = 0;
  #stopWaiting: Cancel | undefined;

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
    this.#stopWaiting?.();
    this.#beganMs = this.#options.times.now();
    this.#options.longReads.run(this.#step, this.#call, (error) => this.#fail(error));
  }

  readonly #step = (readStore: StoreReads): boolean => {
    const chunks = this.#chunks;
    if (this.#call.ended || chunks === undefined) return true;
    if (!this.#reserveChunk()) return this.#awaitMemory();
    const chunk = readStore(() => chunks.step());
    if (chunks instanceof SortedChunks && !this.#reserveSorted(chunks)) return true;
    if (chunk === undefined) return false;
    const { times } = this.#options;
    times.rangeDone(chunk !== "compacted", this.#beganMs);
    this.#beganMs = times.now();
    if (chunk === "compacted") {
      this.#fail(rpcErrors.compacted);
      return true;
    }
    const takesMore = this.#call.write(this.#encode(chunk));
    if (this.#memory === "reserved" && chunks instanceof RangeChunks) {
      this.#call.releaseResponseBytes();
      this.#memory = "needed";
    }
    if (chunk.last === undefined) return !takesMore;
    this.#close();
    this.#call.end();
    return true;
  };

  /** A sorted stream keeps this reservation until it ends. */
  #reserveChunk(): boolean {
    if (this.#memory === "reserved" || this.#memory === "small") return true;
    if (this.#call.tryReserveResponseBytes(this.#options.chunkBytesMax)) {
      this.#memory = "reserved";
      this.#waitedMs = 0;
    } else if (this.#memory === "unknown") this.#memory = this.#isSmall() ? "small" : "needed";
    return this.#memory !== "needed";
  }

  #isSmall(): boolean {
    invariant(this.#request !== undefined, "a range stream reads after its request");
    const { key, rangeEnd, revision, keysOnly, countOnly, limit, sortTarget } = this.#request;
    if (countOnly) return true;
    const options = {
      revision: revision > 0 ? revision : this.#headerRevision,
      keysOnly,
      holds: false,
    };
    const reader = this.#options.replica.store.reader(key, rangeEnd, options);
    if (typeof reader === "string") return false;
    const pairs = limit > 0 && sortTarget === SortTarget.KEY ? limit : SMALL_RESPONSE_BYTES;
    const kvs = reader.read({ rows: SMALL_ROWS, pairs, bytes: SMALL_RESPONSE_BYTES });
    if (kvs === "compacted") return false;
    return (reader.done || kvs.length >= pairs) && encodedBytes(kvs) <= SMALL_RESPONSE_BYTES;
  }

  /** A sorted range is held completely. It fails like a list, because waiting would keep its memory. */
  #reserveSorted(chunks: SortedChunks): boolean {
    const bytes = chunks.takeHeldBytes();
    if (bytes === 0 || this.#memory === "small" || this.#call.tryReserveResponseBytes(bytes))
      return true;
    this.#fail(NO_MEMORY);
    return false;
  }

  #awaitMemory(): true {
    this.#waitedMs += MEMORY_CHECK_MS;
    if (this.#waitedMs > MEMORY_WAIT_MS_MAX) this.#fail(NO_MEMORY);
    else this.#stopWaiting = this.#options.timers.after(MEMORY_CHECK_MS, () => this.onDrain());
    return true;
  }

  #encode(chunk: RangeChunk): Uint8Array {
    const writer = new WireWriter(encodedBytes(chunk.kvs));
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
    this.#stopWaiting?.();
    if (this.#chunks instanceof SortedChunks) this.#chunks.close();
    this.#chunks = undefined;
    this.#sorted.delete(this);
  }

  #fail({ code, message }: RpcError): void {
    this.#close();
    if (!this.#call.ended) this.#call.fail(code, message);
  }
}

function encodedBytes(kvs: RangeChunk["kvs"]): number {
  let bytes = FRAME_BYTES;
  for (const { start, end } of kvs) bytes += end - start + PAIR_HEAD_BYTES;
  return bytes;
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

/** A range that is not in the order of its keys: read and sorted as a whole, then split. */
class SortedChunks {
  readonly #range: SlicedRange;
  readonly #bytesWanted: number;
  #sent = 0;

  constructor(store: MvccStore, request: RangeRequest, bytesWanted: number) {
    this.#range = new SlicedRange(store, request);
    this.#bytesWanted = bytesWanted;
  }

  /** Does one step: returns the next chunk, nothing yet, or that the revision was compacted. */
  step(): RangeChunk | "compacted" | undefined {
    const { result } = this.#range;
    if (result === undefined) {
      this.#range.step(ROWS_PER_STEP);
      return undefined;
    }
    if (result.kind === "error") return "compacted";
    const { kvs, projection, count, more } = result;
    const from = this.#sent;
    for (let bytes = 0; this.#sent < kvs.length && bytes < this.#bytesWanted; this.#sent++) {
      const kv = kvs[this.#sent];
      if (kv !== undefined) bytes += kv.end - kv.start;
    }
    const last = this.#sent < kvs.length ? undefined : { count, more };
    return { kvs: kvs.slice(from, this.#sent), projection, last };
  }

  /** See `SlicedRange`. */
  takeHeldBytes(): number {
    return this.#range.takeHeldBytes();
  }

  close(): void {
    this.#range.close();
  }
}
