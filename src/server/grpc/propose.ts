// SPDX-License-Identifier: Apache-2.0

import type { RpcError } from "../../api/rpc-errors.ts";
import type { ApplyResult, Caller } from "../../core/apply/index.ts";
import type { UnaryCall } from "../h2/index.ts";
import type { PreparedRequest, ReplicaHandle } from "../replica/index.ts";
import { applyErrorStatus, refusalStatus } from "./error-status.ts";
import { refuse } from "./service.ts";

/** A call that may want the result of its entry, even after its client has left. */
export interface ProposingCall extends UnaryCall {
  applied?(result: ApplyResult, error: RpcError | undefined, caller?: Caller): void;
}

export function reportApplied(call: ProposingCall, result: ApplyResult, caller?: Caller): void {
  call.applied?.(
    result,
    result.kind === "error" ? applyErrorStatus[result.error] : undefined,
    caller,
  );
}

/** Proposes a request for a call: `answer` gets the result, unless the call fails or has ended. */
export function proposeFor(
  call: UnaryCall,
  replica: ReplicaHandle,
  prepared: PreparedRequest,
  answer: (result: ApplyResult) => void,
): void {
  replica.propose(prepared, {
    get isUnwanted() {
      return call.ended;
    },
    applied: (result) => {
      reportApplied(call, result, prepared.caller);
      if (call.ended) return call.release();
      if (result.kind === "error") refuse(call, applyErrorStatus[result.error]);
      else answer(result);
    },
    unserved: (reason) => refuse(call, refusalStatus[reason]),
  });
}
