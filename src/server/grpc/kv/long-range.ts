// SPDX-License-Identifier: Apache-2.0

import type { RangeRequest } from "../../../api/gen/etcdserverpb.ts";
import type { WireWriter } from "../../../base/wire-writer.ts";
import { type ErrorResult, type RangeResult, SlicedRange } from "../../../core/apply/index.ts";
import type { RangeStore } from "../../../core/mvcc/index.ts";
import type { UnaryCall } from "../../h2/index.ts";
import { writePair, writePairs, writeRangeEnd } from "./kv-encoding.ts";
import type { StoreReads } from "./long-reads.ts";
import { PAGE_BYTES, type ResponsePages } from "./response-pages.ts";

/** Keys visited in one slice: less than a millisecond. */
const ROWS_PER_PIECE = 1000;

export interface LongRangeOptions {
  readonly call: UnaryCall;
  readonly store: RangeStore;
  readonly request: RangeRequest;
  readonly pages: ResponsePages;
  /** Writes the answer's header. */
  readonly writeHeader: (writer: WireWriter, revision: number) => void;
  readonly refuse: (result: ErrorResult) => void;
  /** The answer is in the pages. */
  readonly respond: (result: RangeResult) => void;
}

/** A range of many keys: read and encoded in slices, then answered. */
export class LongRange {
  readonly #options: LongRangeOptions;
  readonly #run: SlicedRange;
  #hasHeader = false;
  /** If pairs are written as they are read: the revision of their header. */
  #revision: number | undefined;
  #encoded = 0;

  constructor(options: LongRangeOptions) {
    this.#options = options;
    const { pages, store, request } = options;
    this.#run = new SlicedRange(store, request, {
      begin: (revision) => {
        this.#revision = revision;
      },
      pair: (buffer, start, end) => writePair(pages.writer, buffer, start, end),
    });
  }

  /** Cancels the work. */
  close(): void {
    this.#run.close();
    this.#options.pages.discard();
  }

  /** Does one slice; true if the range is answered, or its caller has left. */
  readonly step = (readStore: StoreReads): boolean => {
    const { call, pages } = this.#options;
    if (!call.ended && this.#piece(readStore)) return true;
    // The call has failed because of its size.
    if (!call.ended) call.reserveResponseBytes(pages.turn() + this.#run.takeHeldBytes());
    if (!call.ended) return false;
    this.close();
    call.release();
    return true;
  };

  #piece(readStore: StoreReads): boolean {
    if (this.#revision !== undefined && !this.#hasHeader) this.#writeHeader(this.#revision);
    readStore(() => this.#run.step(ROWS_PER_PIECE));
    const { result } = this.#run;
    if (result === undefined) return false;
    if (result.kind === "error") this.#options.refuse(result);
    else if (!this.#encode(result)) return false;
    else this.#options.respond(result);
    return true;
  }

  /** Encodes some of the pairs that were read as objects; true at the end. */
  #encode(result: RangeResult): boolean {
    const { writer } = this.#options.pages;
    if (!this.#hasHeader) this.#writeHeader(result.revision);
    const to = Math.min(this.#encoded + ROWS_PER_PIECE, result.kvs.length);
    const bytesMax = writer.length + PAGE_BYTES;
    while (this.#encoded < to && writer.length < bytesMax) {
      writePairs(writer, result, this.#encoded, ++this.#encoded);
    }
    if (this.#encoded < result.kvs.length) return false;
    writeRangeEnd(writer, result);
    return true;
  }

  #writeHeader(revision: number): void {
    this.#hasHeader = true;
    this.#options.writeHeader(this.#options.pages.writer, revision);
  }
}
