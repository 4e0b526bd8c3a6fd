// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../../base/contracts/logger.ts";
import type { ApplyResult, Request } from "../../../core/apply/index.ts";
import { type ClusterMembership, mayHaveOlderMembers } from "../../../core/membership/index.ts";

const CALLER = "assembly/logs/mixed-cluster-log.ts";

/**
 * Returns a listener that warns of the first committed transaction that fails for the revision that it
 * reads. Members of etcd 3.5 and 3.6 at which no client waits skip the read, and apply the writes (ADR 76).
 */
export function mixedClusterLog(
  membership: Pick<ClusterMembership, "clusterVersion">,
  logger: Logger,
): (request: Pick<Request, "kind">, result: ApplyResult) => void {
  let hasWarned = false;
  return (request, result) => {
    if (result.kind !== "error" || request.kind !== "txn" || hasWarned) return;
    if (result.error !== "compacted" && result.error !== "futureRevision") return;
    if (!mayHaveOlderMembers(membership.clusterVersion)) return;
    hasWarned = true;
    logger.log(
      "warn",
      CALLER,
      "rejected a transaction that etcd 3.5 and 3.6 members may have applied",
      {
        cause: "it reads a compacted or future revision, so the members' data can differ",
        fix: "run endpoint hashkv --cluster, and restore from the right member if the hashes differ",
      },
    );
  };
}
