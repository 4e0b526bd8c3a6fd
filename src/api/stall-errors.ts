// SPDX-License-Identifier: Apache-2.0

import { GrpcCode, type RpcError } from "./rpc-errors.ts";

/** A stalled member of etcdx 0.3.0 rejects a request with these before it has any effect. A member that redirects uses `write`. */
export const stallErrors = {
  read: {
    code: GrpcCode.unavailable,
    message: "etcdx: this member's disk is stalled (see its /readyz): use another member",
  },
  /** etcd's Go client repeats a write at its next endpoint only after this text. */
  write: { code: GrpcCode.unavailable, message: "there is no connection available" },
} as const satisfies Record<string, RpcError>;
