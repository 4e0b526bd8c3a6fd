// SPDX-License-Identifier: Apache-2.0

import type {
  Compare,
  DeleteRangeRequest,
  PutRequest,
  TxnRequest,
} from "../../api/gen/etcdserverpb.ts";
import { decodeRequest, operationsIn } from "../../core/apply/index.ts";
import { type Entry, EntryType } from "../../core/raft/index.ts";

/** What an entry may do to keys, in either branch of its transactions. */
export interface EntryChanges {
  readonly puts: PutRequest[];
  readonly deletes: DeleteRangeRequest[];
  readonly compares: Compare[];
}

export function changesIn({ type, data }: Entry): EntryChanges {
  const changes: EntryChanges = { puts: [], deletes: [], compares: [] };
  if (type !== EntryType.normal || data.length === 0) return changes;
  const { request } = decodeRequest(data);
  if (request.kind === "put") changes.puts.push(request.put);
  if (request.kind === "deleteRange") changes.deletes.push(request.deleteRange);
  if (request.kind === "txn") addTxn(request.txn, changes);
  return changes;
}

function addTxn(txn: TxnRequest, changes: EntryChanges): void {
  for (const compare of txn.compare) changes.compares.push(compare);
  for (const { requestPut, requestDeleteRange, requestTxn } of operationsIn(txn)) {
    if (requestPut) changes.puts.push(requestPut);
    if (requestDeleteRange) changes.deletes.push(requestDeleteRange);
    for (const compare of requestTxn?.compare ?? []) changes.compares.push(compare);
  }
}
