// SPDX-License-Identifier: Apache-2.0

import { GrpcCode } from "../../../api/rpc-errors.ts";

/** A call within the process ended with another status than OK. */
export class CallFailure extends Error {
  override readonly name = "CallFailure";
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** The caller no longer waits for the result. */
export const GIVEN_UP: CallFailure = new CallFailure(GrpcCode.canceled, "context canceled");
