// SPDX-License-Identifier: Apache-2.0

import type { RangeRequest } from "../../../api/gen/etcdserverpb.ts";
import { type KvProjection, keyProjection } from "../../../core/apply/index.ts";
import type { KvView, RangeReader } from "../../../core/mvcc/index.ts";

/** Pairs in the first chunk, as in etcd. */
const FIRST_CHUNK_PAIRS = 10;
/** Keys visited in one step: less than a millisecond. */
const ROWS_PER_STEP = 1000;
/** Bytes read in one step, for the same reason. */
const BYTES_PER_STEP = 128 * 1024;

/** A chunk of a range; the last one also has the total count, and whether pairs are left out. */
export interface RangeChunk {
  readonly kvs: readonly KvView[];
  readonly projection: KvProjection;
  readonly last: { readonly count: number; readonly more: boolean } | undefined;
}

/**
 * Splits a range into chunks near a size in bytes: after each one the number of requested pairs
 * doubles or halves. A chunk ends early if its pairs are large, so that it never holds more than
 * that size and one pair. It reads one pair ahead, to know whether a chunk is the last.
 */
export class RangeChunks {
  readonly #reader: RangeReader;
  readonly #projection: KvProjection;
  readonly #bytesWanted: number;
  /** Pairs that the limit still allows. */
  #allowed: number;
  readonly #countOnly: boolean;
  #chunkPairs = FIRST_CHUNK_PAIRS;
  #kvs: KvView[] = [];
  #bytes = 0;
  #sent = 0;
  #left = 0;

  constructor(reader: RangeReader, request: RangeRequest, bytesWanted: number) {
    this.#reader = reader;
    this.#projection = keyProjection(request);
    this.#bytesWanted = bytesWanted;
    this.#allowed = request.limit > 0 ? request.limit : Number.POSITIVE_INFINITY;
    this.#countOnly = request.countOnly;
    if (request.countOnly) this.#allowed = 0;
  }

  /** Does one step: returns the next chunk, nothing yet, or that the revision was compacted. */
  step(): RangeChunk | "compacted" | undefined {
    if (this.#reader.done) return this.#lastChunk();
    if (this.#kvs.length >= this.#allowed) return this.#countLeft();
    const room = Math.min(this.#chunkPairs, this.#allowed) - this.#kvs.length;
    const isWhole = room <= 0 || this.#bytes >= this.#bytesWanted;
    // The pair beyond a complete chunk begins the next one.
    const pairs = isWhole ? 1 : room;
    const bytes = isWhole ? 1 : Math.min(BYTES_PER_STEP, this.#bytesWanted - this.#bytes);
    const piece = this.#reader.read({ rows: ROWS_PER_STEP, pairs, bytes });
    if (piece === "compacted") return piece;
    if (isWhole && piece.length > 0) return this.#cut(piece);
    this.#add(piece);
    return undefined;
  }

  #add(piece: readonly KvView[]): void {
    for (const kv of piece) {
      this.#kvs.push(kv);
      this.#bytes += kv.end - kv.start;
    }
  }

  #cut(next: readonly KvView[]): RangeChunk {
    const kvs = this.#kvs;
    if (this.#bytes < this.#bytesWanted / 2) this.#chunkPairs *= 2;
    else if (this.#bytes > this.#bytesWanted * 2) {
      this.#chunkPairs = Math.max(1, Math.floor(this.#chunkPairs / 2));
    }
    this.#allowed -= kvs.length;
    this.#sent += kvs.length;
    this.#kvs = [];
    this.#bytes = 0;
    this.#add(next);
    return { kvs, projection: this.#projection, last: undefined };
  }

  #countLeft(): "compacted" | undefined {
    const piece = this.#reader.count(ROWS_PER_STEP);
    if (piece === "compacted") return piece;
    this.#left += piece;
    return undefined;
  }

  #lastChunk(): RangeChunk {
    const kvs = this.#kvs;
    const count = this.#sent + kvs.length + this.#left;
    const last = { count, more: !this.#countOnly && this.#left > 0 };
    return { kvs, projection: this.#projection, last };
  }
}
