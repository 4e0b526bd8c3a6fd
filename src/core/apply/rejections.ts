// SPDX-License-Identifier: Apache-2.0

import type { RequestOp } from "../../api/gen/etcdserverpb.ts";
import type { Steps } from "../../base/steps.ts";
import type { Caller } from "../auth/index.ts";
import type { MvccStore } from "../mvcc/index.ts";
import { refusedByAlarm } from "./alarm-gate.ts";
import type { Applier } from "./applier.ts";
import { authRejection } from "./auth.ts";
import type { Request } from "./request.ts";
import type { ApplyError } from "./result.ts";
import { txnRejection } from "./txn.ts";

type State = Pick<Applier, "alarms" | "auth" | "leases" | "permissions"> & {
  readonly store: MvccStore;
};

/** Predicts the errors of those checks of an entry that some releases of etcd 3.5 and 3.6 omit (ADR 76). */
export class Rejections {
  readonly #state: State;

  constructor(state: State) {
    this.#state = state;
  }

  /** Whether the request needs `predict`. This reads no keys. */
  concern(request: Request, caller: Caller): boolean {
    // Every release checks a put completely.
    if (request.kind === "put") return false;
    if (this.#withoutKeys(request, caller) !== undefined) return true;
    if (request.kind !== "txn") return false;
    return request.txn.success.some(readsRevision) || request.txn.failure.some(readsRevision);
  }

  /** The error that such a check would give the request if it were applied next. */
  *predict(request: Request, caller: Caller): Steps<ApplyError | undefined> {
    const error = this.#withoutKeys(request, caller);
    if (error !== undefined || request.kind !== "txn") return error;
    const failure = yield* txnRejection(this.#state.store, this.#state.leases, request.txn);
    // Every release checks the puts, and only the entry does so on the state that its compares saw.
    return failure === "compacted" || failure === "futureRevision" ? failure : undefined;
  }

  #withoutKeys(request: Request, caller: Caller): ApplyError | undefined {
    const { alarms, auth, permissions } = this.#state;
    if ("message" in request) return authRejection(auth, request, caller);
    return refusedByAlarm(alarms, request) ?? permissions.refusalOf(request, caller);
  }
}

function readsRevision({ requestRange }: RequestOp): boolean {
  return requestRange !== undefined && requestRange.revision !== 0;
}
