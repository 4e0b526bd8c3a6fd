// SPDX-License-Identifier: Apache-2.0

import { formatId } from "../../core/membership/index.ts";
import { markLostEntries } from "../../member/index.ts";
import { createHostLookup } from "../../platform/host-lookup.ts";
import { FormerCluster, fetchStrangersCluster, memberAt } from "../peers/index.ts";
import type { MemberBase } from "./base.ts";

/** A caller that does not respond delays a first start by this time, and a second for each further URL. */
const CALLER_MS_MAX = 2000;

/**
 * Stops a member that has bootstrapped a second cluster at its place in another one. Undefined after any
 * other start: a restore beside the old members is deliberate, and so is a restart.
 */
export function watchForFormerCluster(base: MemberBase): FormerCluster | undefined {
  const { config, client, state, engines, disk, paths, timers, failed } = base;
  if (state.hasBootstrappedAlone !== true) return undefined;
  const { membership } = state;
  return new FormerCluster({
    timers,
    failed,
    clusterAt: (urls) => fetchStrangersCluster(client, urls, CALLER_MS_MAX),
    ownIn: (members) => {
      const named = members.filter(({ name }) => name === config.name);
      return memberAt(config.advertisePeerUrls, named, createHostLookup({ repeatsMax: 0 }));
    },
    isStranger: (id) =>
      membership.size <= 1 && id !== state.identity.memberId && !membership.isRemoved(id),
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
