// SPDX-License-Identifier: Apache-2.0

import { formatId, isStarted } from "../membership/index.ts";
import type { MemberReport, StartupView } from "./startup-view.ts";

/**
 * Why a waiting member that cannot bootstrap has wrong flags, so that it should exit instead. Not being
 * listed is no mistake by itself: `member replace` and the controller of a StatefulSet add a member that
 * already runs.
 */
export function joinMistake({
  local,
  peers,
}: Pick<StartupView, "local" | "peers">): string | undefined {
  if (peers.length === 0) {
    return (
      "this member has no data, and --initial-cluster names no other member to join: name the " +
      "members of its cluster, restore a backup, or create an empty cluster with --initial-cluster-state=new"
    );
  }
  if (local.state !== "empty" || local.marker !== undefined) return undefined;
  const named = peers.flatMap(({ name, urls }) => (name === undefined ? [] : urls));
  const awaited = ({ own, members }: MemberReport) =>
    members.find(
      (member) =>
        own === undefined &&
        member.name === "" &&
        !isStarted(member) &&
        !member.peerUrls.some((url) => named.includes(url)),
    );
  const running = peers.filter((peer) => peer.kind === "member");
  // One peer may lag.
  const [added, ...others] = running.map(awaited);
  if (added === undefined || others.some((other) => other?.id !== added.id)) return undefined;
  return (
    `the cluster does not list this member's peer URLs, but waits for member ${formatId(added.id)} at ` +
    `${added.peerUrls.join()}: set --initial-advertise-peer-urls and --initial-cluster to that, or ` +
    "run member add for this member first"
  );
}
