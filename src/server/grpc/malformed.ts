// SPDX-License-Identifier: Apache-2.0
//
// Errors for messages that do not decode, in the words of Go's gRPC library, which differ between
// unary calls and streams.

import { GrpcCode, type RpcError } from "../../api/rpc-errors.ts";
import { WireError } from "../../base/wire-reader.ts";

/** The status of a unary call whose request could not be decoded; rethrows any other error. */
export function malformedRequest(error: unknown): RpcError {
  return refusalOf("grpc: error unmarshalling request", error);
}

/** The status of a stream whose message could not be decoded; rethrows any other error. */
export function malformedMessage(error: unknown): RpcError {
  return refusalOf("grpc: failed to unmarshal the received message", error);
}

function refusalOf(where: string, error: unknown): RpcError {
  if (!(error instanceof WireError)) throw error;
  return { code: GrpcCode.internal, message: `${where}: ${error.textOfGo}` };
}
