// SPDX-License-Identifier: Apache-2.0

import {
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  KVService,
  type PutRequest,
  type PutResponse,
  type RequestOp,
  type ResponseOp,
  type TxnRequest,
  type TxnResponse,
} from "../../api/gen/etcdserverpb.ts";
import type { Init, MethodDescriptor } from "../../api/message-codec.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Namespace } from "./namespace.ts";
import type { KeyRange } from "./range-cache.ts";

/** What the proxy has to know about a method that writes. */
export interface KvWrite<Request, Response> {
  readonly method: MethodDescriptor<Request, Response>;
  /** The keys that it may write; empty for a transaction that only reads. */
  written(request: Request): readonly KeyRange[];
  /** The same work as a part of a transaction, and its result. */
  operation(request: Request): Partial<RequestOp>;
  result(response: ResponseOp): Response | undefined;
  /** The messages with the namespace's prefix, and without. */
  prefixed(namespace: Namespace, request: Request): Request & Init<Request>;
  shown(namespace: Namespace, response: Response): Init<Response>;
}

export const putWrite: KvWrite<PutRequest, PutResponse> = {
  method: KVService.put,
  written: ({ key }) => [{ key, rangeEnd: EMPTY_BYTES }],
  operation: (requestPut) => ({ requestPut }),
  result: ({ responsePut }) => responsePut,
  prefixed: (namespace, request) => namespace.put(request),
  shown: (namespace, response) => namespace.putAnswer(response),
};

export const deleteWrite: KvWrite<DeleteRangeRequest, DeleteRangeResponse> = {
  method: KVService.deleteRange,
  written: (request) => [request],
  operation: (requestDeleteRange) => ({ requestDeleteRange }),
  result: ({ responseDeleteRange }) => responseDeleteRange,
  prefixed: (namespace, request) => namespace.span(request),
  shown: (namespace, response) => namespace.deleteAnswer(response),
};

export const txnWrite: KvWrite<TxnRequest, TxnResponse> = {
  method: KVService.txn,
  written: (request) => [...writtenBy(request)],
  operation: (requestTxn) => ({ requestTxn }),
  result: ({ responseTxn }) => responseTxn,
  prefixed: (namespace, request) => namespace.txn(request),
  shown: (namespace, response) => namespace.txnAnswer(response),
};

function* writtenBy({ success, failure }: TxnRequest): Generator<KeyRange> {
  for (const { requestPut, requestDeleteRange, requestTxn } of [...success, ...failure]) {
    if (requestPut !== undefined) yield { key: requestPut.key, rangeEnd: EMPTY_BYTES };
    if (requestDeleteRange !== undefined) yield requestDeleteRange;
    if (requestTxn !== undefined) yield* writtenBy(requestTxn);
  }
}
