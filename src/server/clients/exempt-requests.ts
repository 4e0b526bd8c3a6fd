// SPDX-License-Identifier: Apache-2.0

import { KVService, MaintenanceService, RangeRequest } from "../../api/gen/etcdserverpb.ts";
import type { IsExempt } from "../h2/index.ts";

/** The routes of the JSON gateway, except for those that only keep something alive. */
const WAITING_ROUTE = /^\/v3\w*\/(?!watch|(?:kv\/)?lease\/keepalive|maintenance\/status)/;

/** Requests that do not wait while the member is busy: probes and serializable reads need no Raft. */
export const isExemptRequest: IsExempt = (path, message) => {
  if (message === undefined) return !WAITING_ROUTE.test(path);
  if (path === KVService.range.path) return isSerializable(message);
  return path === MaintenanceService.status.path || path.startsWith("/grpc.health.");
};

function isSerializable(message: Uint8Array): boolean {
  try {
    return RangeRequest.decode(message).serializable;
  } catch {
    // The handler reports the error.
    return false;
  }
}
