// SPDX-License-Identifier: Apache-2.0

import { WireError, WireReader } from "../../base/wire-reader.ts";

/** Compares count too. Under the default `--max-txn-ops`, only nested transactions have so many. */
const MANY_OPERATIONS = 1000;
/** A shorter message is not read: an operation with a key hardly has fewer than six bytes. */
const BYTES_MIN = 6 * MANY_OPERATIONS;

const messageTag = (field: number): number => (field << 3) | 2;
const ENTRY_TXN = messageTag(6);
const SUCCESS = messageTag(2);
const FAILURE = messageTag(3);
const NESTED_TXN = messageTag(4);

/** Counts the operations of an encoded transaction without decoding them. Bytes that are invalid have none. */
export function hasManyOperations(txn: Uint8Array): boolean {
  return txn.length >= BYTES_MIN && countsMany(new WireReader(txn), false);
}

/** The same for the data of any Raft entry. Both etcd and etcdx write the transaction as its first field. */
export function entryHasManyOperations(data: Uint8Array): boolean {
  return (
    data.length >= BYTES_MIN && data[0] === ENTRY_TXN && countsMany(new WireReader(data, 1), true)
  );
}

function countsMany(reader: WireReader, isWrapped: boolean): boolean {
  try {
    const txns = [isWrapped ? reader.wrapped() : reader];
    let count = 0;
    for (const txn of txns) {
      while (txn.position < txn.end) {
        if (++count >= MANY_OPERATIONS) return true;
        const tag = txn.tag();
        if (tag === SUCCESS || tag === FAILURE) {
          const operation = txn.wrapped();
          const isNested = operation.position < operation.end && operation.tag() === NESTED_TXN;
          if (isNested) txns.push(operation.wrapped());
        } else txn.skip(tag);
      }
    }
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
  }
  return false;
}
