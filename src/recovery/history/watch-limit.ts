// SPDX-License-Identifier: Apache-2.0
//
// For a watch that is behind, upstream etcd decodes all later revisions, of all keys, under the lock
// that writes need. Its cost therefore depends on their number and on their size.

import { KVService, MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { prefixRange } from "../../base/key-range.ts";
import { type Client, RpcError, WATCH_BACKLOG_MAX } from "../../client/index.ts";
import { oldestRevision } from "./past.ts";

/** etcd decodes this much in about 30 ms. */
const BACKLOG_BYTES_MAX = 48 << 20;
/** So many revisions fit at etcd's default limit for a request, 1.5 MiB. */
export const WATCH_REVISIONS_MIN = 32;

/** How many revisions back a watch may start. It is infinite at etcdx members. */
export async function watchLimitOf(
  client: Client,
  patienceMs: number,
  isEtcdx: () => Promise<boolean>,
): Promise<number> {
  if (await isEtcdx()) return Infinity;
  const fitting = Math.floor(BACKLOG_BYTES_MAX / (await rowBytes(client, patienceMs)));
  return Math.max(WATCH_REVISIONS_MIN, Math.min(fitting, WATCH_BACKLOG_MAX));
}

/** About the mean size of a stored version; 0 if the whole store is small, or this user cannot know. */
async function rowBytes(client: Client, patienceMs: number): Promise<number> {
  const options = () => ({ deadlineMs: Date.now() + patienceMs, isOptional: true });
  try {
    const { dbSizeInUse } = await client.call(MaintenanceService.status, {}, options());
    if (dbSizeInUse <= BACKLOG_BYTES_MAX) return 0;
    const all = { ...prefixRange(""), countOnly: true, serializable: true };
    const { count, header } = await client.call(KVService.range, all, options());
    const revisions = (header?.revision ?? 0) - (await oldestRevision(client, all.key, options()));
    // The store has at least this many rows.
    return dbSizeInUse / Math.max(count, revisions, 1);
  } catch (error) {
    if (error instanceof RpcError) return 0;
    throw error;
  }
}
