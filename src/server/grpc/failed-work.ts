// SPDX-License-Identifier: Apache-2.0

import { GrpcCode } from "../../api/rpc-errors.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import type { StreamCall, UnaryCall } from "../h2/index.ts";

const CALLER = "grpc/failed-work.ts";

/**
 * For a promise that a call waits for: if it fails, the caller gets the error, the log one line,
 * and everybody else notices nothing.
 */
export function failing(call: UnaryCall | StreamCall, logger: Logger): (error: unknown) => void {
  return (error) => {
    const text = errorText(error);
    logger.log("error", CALLER, "failed to handle an RPC", { method: call.path, error: text });
    if (!call.ended) call.fail(GrpcCode.unknown, text);
    else if ("release" in call) call.release();
  };
}
