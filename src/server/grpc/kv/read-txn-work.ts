// SPDX-License-Identifier: Apache-2.0

import type { RangeRequest, TxnRequest } from "../../../api/gen/etcdserverpb.ts";
import { bytesIn } from "../../../base/bytes.ts";
import type { Steps } from "../../../base/steps.ts";
import { WireWriter } from "../../../base/wire-writer.ts";
import { type ErrorResult, planReadTxn, type ReadTxnPlan } from "../../../core/apply/index.ts";
import type { MvccStore, ReadSnapshot } from "../../../core/mvcc/index.ts";
import type { UnaryCall } from "../../h2/index.ts";
import { writeInnerHeader } from "../response-header.ts";
import { framedResponse, writeSucceeded } from "./kv-encoding.ts";
import { LongRange } from "./long-range.ts";
import type { StoreReads } from "./long-reads.ts";
import { PAGE_BYTES, ResponsePages } from "./response-pages.ts";

/** Most ranges of a transaction are short. */
const FIRST_PAGE_BYTES = 1024;

export interface ReadTxnOptions {
  readonly call: UnaryCall;
  readonly store: MvccStore;
  /** The request's bytes must stay valid until the work is done. */
  readonly request: TxnRequest;
  readonly writeHeader: (writer: WireWriter, revision: number) => void;
  readonly refuse: (result: ErrorResult) => void;
  /** The response was sent; its size in bytes. */
  readonly responded: (revision: number, succeeded: boolean, bytes: number) => void;
}

/**
 * A read-only transaction: its compares, then its ranges, one after another in slices and all at the
 * revision at which it began. The surrounding messages are encoded last, since they contain the
 * ranges' sizes.
 */
export class ReadTxnWork {
  readonly #options: ReadTxnOptions;
  readonly #snapshot: ReadSnapshot;
  readonly #steps: Steps<void>;
  readonly #ranges: LongRange[] = [];
  /** Of the current slice. */
  #readStore: StoreReads = (reads) => reads();

  constructor(options: ReadTxnOptions) {
    this.#options = options;
    this.#snapshot = options.store.snapshot();
    this.#steps = this.#run();
  }

  /** Cancels the work. */
  close(): void {
    this.#steps.return();
    for (const range of this.#ranges) range.close();
    this.#snapshot.close();
  }

  /** Does one slice; true if the transaction is answered or its caller has left. */
  readonly step = (readStore: StoreReads): boolean => {
    const { call } = this.#options;
    this.#readStore = readStore;
    if (call.ended) {
      this.close();
      call.release();
      return true;
    }
    if (this.#steps.next().done !== true) return false;
    this.#snapshot.close();
    return true;
  };

  *#run(): Steps<void> {
    const { call, request, writeHeader, refuse, responded } = this.#options;
    const plan = yield* planReadTxn(this.#snapshot, request);
    if ("error" in plan) return refuse(plan);
    const body = yield* this.#bodyOf(plan);
    const revision = this.#snapshot.currentRevision;
    const header = new WireWriter();
    writeHeader(header, revision);
    const pieces = [header.view(), ...body];
    const bytes = bytesIn(pieces);
    if (bytes <= PAGE_BYTES) call.respond(Buffer.concat(pieces));
    else call.respondPages(pieces);
    responded(revision, plan.succeeded, bytes);
  }

  /** The fields after the header of a transaction's response. */
  *#bodyOf({ succeeded, operations }: ReadTxnPlan): Steps<Uint8Array[]> {
    const start = new WireWriter();
    writeSucceeded(start, succeeded);
    const pieces = [start.view()];
    for (const operation of operations) {
      if ("operations" in operation) {
        const body = yield* this.#bodyOf(operation);
        pieces.push(...framedResponse("txn", [innerHeader(), ...body]));
      } else pieces.push(...framedResponse("range", yield* this.#read(operation)));
    }
    return pieces;
  }

  /** Ends with a yield, so that a call that has failed meanwhile gets no further. */
  *#read(request: RangeRequest): Steps<readonly Uint8Array[]> {
    const { call, refuse } = this.#options;
    const pages = new ResponsePages(() => new WireWriter(FIRST_PAGE_BYTES));
    const range = new LongRange({
      call,
      request,
      pages,
      refuse,
      store: this.#snapshot,
      writeHeader: writeInnerHeader,
      respond: () => void call.reserveResponseBytes(pages.writer.length),
    });
    this.#ranges.push(range);
    for (let isDone = false; !isDone; yield) isDone = range.step(this.#readStore);
    return pages.parts;
  }
}

/** The header of a nested transaction has no revision. */
function innerHeader(): Uint8Array {
  const writer = new WireWriter();
  writeInnerHeader(writer, 0);
  return writer.view();
}
