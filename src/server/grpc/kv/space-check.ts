// SPDX-License-Identifier: Apache-2.0

import { rpcErrors } from "../../../api/rpc-errors.ts";
import { type Request, spaceCost } from "../../../core/apply/index.ts";
import type { UnaryCall } from "../../h2/index.ts";
import type { QuotaGate } from "../../replica/index.ts";
import { refuse } from "../service.ts";

/**
 * Refuses requests for which the store has no room before they are proposed, so that a client that
 * gets NOSPACE knows that nothing was written.
 */
export class SpaceCheck {
  readonly #gate: Pick<QuotaGate, "admits" | "wait">;

  constructor(gate: Pick<QuotaGate, "admits" | "wait">) {
    this.#gate = gate;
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
