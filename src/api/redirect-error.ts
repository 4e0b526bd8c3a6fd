// SPDX-License-Identifier: Apache-2.0

import { GrpcCode, type RpcError } from "./rpc-errors.ts";

/**
 * A member that redirects its clients rejects a request with this before it has any effect. etcd's Go
 * client repeats a write at its next endpoint only after this text.
 */
export const REDIRECT_ERROR = {
  code: GrpcCode.unavailable,
  message: "there is no connection available",
} as const satisfies RpcError;
