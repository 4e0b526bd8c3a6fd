// SPDX-License-Identifier: Apache-2.0

import { rpcErrors } from "../../../api/rpc-errors.ts";
import { type Request, spaceCost } from "../../../core/apply/index.ts";
import { isCompactorBranch } from "../../../core/quota/index.ts";
import type { UnaryCall } from "../../h2/index.ts";
import type { QuotaGate } from "../../replica/index.ts";
import type { Access } from "../auth/access.ts";
import { refuse } from "../service.ts";

/**
 * Refuses requests for which the store has no room before they are proposed, so that a client that
 * gets NOSPACE knows that nothing was written.
 */
export class SpaceCheck {
  readonly #gate: Pick<QuotaGate, "admits" | "wait">;
  readonly #liftAlarm: (() => boolean) | undefined;

  /** `liftAlarm` lets the next proposal exceed the quota; false if it must not. */
  constructor(gate: Pick<QuotaGate, "admits" | "wait">, liftAlarm?: () => boolean) {
    this.#gate = gate;
    this.#liftAlarm = liftAlarm;
  }

  /**
   * Whether a request is the write that precedes a compaction of Kubernetes, and may pass the quota
   * and its alarm. If so, it must be proposed at once.
   */
  admitsCompactor(request: Request, access: Pick<Access, "write">, call: UnaryCall): boolean {
    if (request.kind !== "txn" || this.#liftAlarm === undefined) return false;
    const { success, failure } = request.txn;
    if (!isCompactorBranch(success) || !isCompactorBranch(failure)) return false;
    return access.write(call, request) === undefined && this.#liftAlarm();
  }

  /** Whether the request may be proposed now. If not, pass it to `wait`. */
  admits(request: Request): boolean {
    return this.#gate.admits(spaceCost(request));
  }

  /** Calls `propose` if a compaction makes room in time, and otherwise refuses the call. */
  wait(call: UnaryCall, request: Request, propose: () => void): void {
    this.#gate.wait(spaceCost(request), (outcome) => {
      if (call.ended) call.release();
      else if (outcome === "room") propose();
      else refuse(call, outcome === "busy" ? rpcErrors.requestTooManyRequests : rpcErrors.noSpace);
    });
  }
}
