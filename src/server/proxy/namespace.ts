// SPDX-License-Identifier: Apache-2.0

import type {
  DeleteRangeResponse,
  PutRequest,
  PutResponse,
  RangeResponse,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from "../../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../api/gen/mvccpb.ts";

const OPEN_END = Uint8Array.of(0);

/** Adds a prefix to the keys of requests, and removes it from those of responses. */
export class Namespace {
  readonly #prefix: Uint8Array;
  /** The first key after all keys with the prefix. */
  readonly #end: Uint8Array;

  constructor(prefix: string) {
    this.#prefix = Buffer.from(prefix);
    this.#end = endOf(this.#prefix);
  }

  key(key: Uint8Array): Uint8Array {
    return Buffer.concat([this.#prefix, key]);
  }

  span<T extends { readonly key: Uint8Array; readonly rangeEnd: Uint8Array }>(request: T): T {
    const { key, rangeEnd } = request;
    const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
    const end = isOpen ? this.#end : rangeEnd.length === 0 ? rangeEnd : this.key(rangeEnd);
    return { ...request, key: this.key(key), rangeEnd: end };
  }

  has(key: Uint8Array): boolean {
    return Buffer.compare(key.subarray(0, this.#prefix.length), this.#prefix) === 0;
  }

  shown(key: Uint8Array): Uint8Array {
    return key.subarray(this.#prefix.length);
  }

  pair<T extends KeyValue | undefined>(pair: T): T {
    return pair === undefined ? pair : { ...pair, key: this.shown(pair.key) };
  }

  put(request: PutRequest): PutRequest {
    return { ...request, key: this.key(request.key) };
  }

  txn(request: TxnRequest): TxnRequest {
    return {
      compare: request.compare.map((compare) => this.span(compare)),
      success: request.success.map((operation) => this.#operation(operation)),
      failure: request.failure.map((operation) => this.#operation(operation)),
    };
  }

  #operation(operation: RequestOp): RequestOp {
    const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
    return {
      requestRange: requestRange && this.span(requestRange),
      requestPut: requestPut && this.put(requestPut),
      requestDeleteRange: requestDeleteRange && this.span(requestDeleteRange),
      requestTxn: requestTxn && this.txn(requestTxn),
    };
  }

  rangeAnswer(answer: RangeResponse): RangeResponse {
    return { ...answer, kvs: answer.kvs.map((pair) => this.pair(pair)) };
  }

  putAnswer(answer: PutResponse): PutResponse {
    return { ...answer, prevKv: this.pair(answer.prevKv) };
  }

  deleteAnswer(answer: DeleteRangeResponse): DeleteRangeResponse {
    return { ...answer, prevKvs: answer.prevKvs.map((pair) => this.pair(pair)) };
  }

  txnAnswer(answer: TxnResponse): TxnResponse {
    return { ...answer, responses: answer.responses.map((response) => this.#response(response)) };
  }

  #response(response: ResponseOp): ResponseOp {
    const { responseRange, responsePut, responseDeleteRange, responseTxn } = response;
    return {
      responseRange: responseRange && this.rangeAnswer(responseRange),
      responsePut: responsePut && this.putAnswer(responsePut),
      responseDeleteRange: responseDeleteRange && this.deleteAnswer(responseDeleteRange),
      responseTxn: responseTxn && this.txnAnswer(responseTxn),
    };
  }
}

/** No key sorts after a prefix of only 0xff: its range is open. */
function endOf(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last < 0) return OPEN_END;
  const end = Uint8Array.from(prefix.subarray(0, last + 1));
  end[last] = (end[last] ?? 0) + 1;
  return end;
}
