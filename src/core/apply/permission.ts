// SPDX-License-Identifier: Apache-2.0

import type {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from "../../api/gen/etcdserverpb.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Access, AuthRefusal, AuthStore, Caller } from "../auth/index.ts";
import type { MvccStore } from "../mvcc/index.ts";
import type { Request } from "./request.ts";
import { operationsIn } from "./txn-contents.ts";

/**
 * The permissions that requests need. The only place that defines them, for reads and for entries.
 */
export class Permissions {
  readonly #auth: AuthStore;
  readonly #store: Pick<MvccStore, "nextKeyOfLease">;

  constructor(auth: AuthStore, store: Pick<MvccStore, "nextKeyOfLease">) {
    this.#auth = auth;
    this.#store = store;
  }

  /** Why a caller is not permitted to do this; the same on every member for the same entry. */
  refusalOf(request: Request, caller: Caller): AuthRefusal | undefined {
    if (!this.#auth.isEnabled) return undefined;
    switch (request.kind) {
      case "range":
        return this.range(request.range, caller);
      case "put":
        return this.#put(request.put, caller);
      case "deleteRange":
        return this.#deleteRange(request.deleteRange, caller);
      case "txn":
        return this.txn(request.txn, caller);
      case "leaseRevoke":
        return this.leaseKeys(request.id, "write", caller);
      default:
        return undefined;
    }
  }

  range({ key, rangeEnd }: Pick<RangeRequest, "key" | "rangeEnd">, caller: Caller) {
    return this.#auth.checkKeys(caller, "read", key, rangeEnd);
  }

  /**
   * Permissions are checked for the compares and for both branches at any depth, whichever runs.
   */
  txn(txn: TxnRequest, caller: Caller): AuthRefusal | undefined {
    let refusal = this.#compares(txn, caller);
    for (const operation of operationsIn(txn)) refusal ??= this.#operation(operation, caller);
    return refusal;
  }

  #compares({ compare }: TxnRequest, caller: Caller): AuthRefusal | undefined {
    let refusal: AuthRefusal | undefined;
    for (const each of compare) refusal ??= this.range(each, caller);
    return refusal;
  }

  /** A caller that attaches a key to a lease, or ends the lease, may delete all its keys. */
  leaseKeys(id: bigint, access: Access, caller: Caller): AuthRefusal | undefined {
    if (this.#auth.checkAdmin(caller) === undefined) return undefined;
    return this.#auth.checkKeySet(caller, access, (first) => this.#store.nextKeyOfLease(id, first));
  }

  #operation(operation: RequestOp, caller: Caller): AuthRefusal | undefined {
    const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
    if (requestRange !== undefined) return this.range(requestRange, caller);
    if (requestPut !== undefined) return this.#put(requestPut, caller);
    if (requestDeleteRange !== undefined) return this.#deleteRange(requestDeleteRange, caller);
    return requestTxn === undefined ? undefined : this.#compares(requestTxn, caller);
  }

  #put({ key, lease, prevKv }: PutRequest, caller: Caller): AuthRefusal | undefined {
    return (
      this.#auth.checkKeys(caller, "write", key, EMPTY_BYTES) ??
      (lease === 0n ? undefined : this.leaseKeys(lease, "write", caller)) ??
      (prevKv ? this.#auth.checkKeys(caller, "read", key, EMPTY_BYTES) : undefined)
    );
  }

  #deleteRange({ key, rangeEnd, prevKv }: DeleteRangeRequest, caller: Caller) {
    return (
      this.#auth.checkKeys(caller, "write", key, rangeEnd) ??
      (prevKv ? this.#auth.checkKeys(caller, "read", key, rangeEnd) : undefined)
    );
  }
}
