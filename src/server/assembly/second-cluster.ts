// SPDX-License-Identifier: Apache-2.0

import { formatId } from "../../core/membership/index.ts";
import { markLostEntries } from "../../member/index.ts";
import { createHostLookup } from "../../platform/host-lookup.ts";
import { FormerCluster, fetchStrangersCluster, memberAt } from "../peers/index.ts";
import type { MemberBase } from "./base.ts";
import { isOfEmptyStore } from "./fingerprint.ts";

/** A caller that does not respond delays a first start by this time, and a second for each further URL. */
const CALLER_MS_MAX = 2000;

/**
 * Stops a member that has bootstrapped a second cluster at its place in another one, in this run or an
 * earlier one. Undefined unless its cluster began empty and has never had another member: a restore or a
 * forced start beside the old members is deliberate.
 */
export function watchForFormerCluster(
  base: MemberBase,
  initialFingerprint: string | undefined,
): FormerCluster | undefined {
  const { config, client, state, engines, member, disk, paths, timers, failed } = base;
  const { membership, hasBootstrappedAlone = false } = state;
  const wasAlwaysAlone = (): boolean => membership.size <= 1 && membership.removed().length === 0;
  if (!hasBootstrappedAlone && !(isOfEmptyStore(initialFingerprint) && wasAlwaysAlone()))
    return undefined;
  // After a restart, the WAL may add a member that the store does not list yet.
  const knowsMembers = (): boolean => hasBootstrappedAlone || member.loop.isReadyLeader;
  return new FormerCluster({
    timers,
    failed,
    clusterAt: (urls) => fetchStrangersCluster(client, urls, CALLER_MS_MAX),
    ownIn: (members) => {
      const named = members.filter(({ name }) => name === config.name);
      return memberAt(config.advertisePeerUrls, named, createHostLookup({ repeatsMax: 0 }));
    },
    isStranger: (id) => knowsMembers() && wasAlwaysAlone() && id !== state.identity.memberId,
    isUnused: () => engines.store.currentRevision <= 1,
    found: ({ clusterId, members }) => {
      const list = members.flatMap(({ name, peerUrls }) =>
        peerUrls.map((url) => `${name || "unstarted"}=${url}`),
      );
      const data = config.walDir ? `${paths.member} and ${paths.wal}` : paths.member;
      const text =
        `${config.name} is a member of cluster ${formatId(clusterId)}, but started without its data and ` +
        `created a second cluster: move ${data} aside, and start it with ` +
        `--rejoin --initial-cluster-state=existing --initial-cluster=${list.join()}; to keep the new ` +
        "cluster instead, stop the old members, and start once with --force-new-cluster";
      // The marker keeps a supervisor's restart from serving.
      markLostEntries(disk, paths, text);
      failed(new Error(text));
    },
  });
}
