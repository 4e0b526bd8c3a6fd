// SPDX-License-Identifier: Apache-2.0

import { Compare, RequestOp, TxnRequest } from "../../api/gen/etcdserverpb.ts";
import { WireError, type WireReader } from "../../base/wire-reader.ts";

const TAGS = { compare: 0x0a, success: 0x12, failure: 0x1a, requestTxn: 0x22 } as const;

/** etcd commits transactions that are nested as deeply as its `--max-txn-ops`, which can exceed the stack. */
export function readTxnOfAnyDepth(reader: WireReader): TxnRequest {
  const start = reader.position;
  try {
    return TxnRequest.read(reader);
  } catch (error) {
    if (!(error instanceof WireError && error.isTooDeep)) throw error;
  }
  reader.position = start;
  const outermost = TxnRequest.create();
  const unread: Unread = [[outermost, reader]];
  for (const [txn, body] of unread) {
    while (body.position < body.end) {
      const tag = body.tag();
      if (tag === TAGS.compare) txn.compare.push(Compare.read(body.wrapped()));
      else if (tag === TAGS.success) txn.success.push(readOperation(body.wrapped(), unread));
      else if (tag === TAGS.failure) txn.failure.push(readOperation(body.wrapped(), unread));
      else body.skip(tag);
    }
  }
  return outermost;
}

/** Transactions that are still empty, each with the reader of its fields. */
type Unread = [TxnRequest, WireReader][];

/** etcd writes the one request of an operation before any unknown field. */
function readOperation(body: WireReader, unread: Unread): RequestOp {
  if (body.buffer[body.position] !== TAGS.requestTxn) return RequestOp.read(body);
  body.position++;
  const requestTxn = TxnRequest.create();
  unread.push([requestTxn, body.wrapped()]);
  return RequestOp.create({ requestTxn });
}
