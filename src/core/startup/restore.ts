// SPDX-License-Identifier: Apache-2.0

import { initialMemberId, type Sha1 } from "../membership/index.ts";

/**
 * The cluster ID after a restore. `source` identifies the restored state; without it the ID is etcd's,
 * which depends only on the members and the token.
 */
export function restoredClusterId(etcdId: bigint, source: string | undefined, sha1: Sha1): bigint {
  return source === undefined ? etcdId : initialMemberId([`${etcdId} `], source, sha1);
}

/** Whether two members may share a cluster. The fingerprint is unknown for members that joined later. */
export function isSameFingerprint(one: string | undefined, other: string | undefined): boolean {
  return one === undefined || other === undefined || one === other;
}
