// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { type Client, isRpcError } from "../../client/index.ts";
import { soon, ZERO } from "./connect.ts";

/**
 * The member's compacted revision, within these limits; one read if it is still `low`. A watch from
 * revision 1 would tell too, but reads the whole store of a member that was never compacted.
 */
export async function oldestRevision(client: Client, low: number, high: number): Promise<number> {
  if (low >= high || !(await isCompacted(client, low))) return low;
  let [compacted, kept] = [low, high];
  while (kept - compacted > 1) {
    const middle = compacted + Math.floor((kept - compacted) / 2);
    if (await isCompacted(client, middle)) compacted = middle;
    else kept = middle;
  }
  return kept;
}

async function isCompacted(client: Client, revision: number): Promise<boolean> {
  try {
    const request = { key: ZERO, countOnly: true, serializable: true, revision };
    await client.call(KVService.range, request, soon());
    return false;
  } catch (error) {
    if (isRpcError(error, rpcErrors.compacted)) return true;
    throw error;
  }
}
