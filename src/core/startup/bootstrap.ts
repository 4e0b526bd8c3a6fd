// SPDX-License-Identifier: Apache-2.0

import { isStarted } from "../membership/index.ts";
import type {
  InitialCluster,
  MemberReport,
  PeerReport,
  StartupStep,
  StartupView,
} from "./startup-view.ts";

const HAS_BACKUPS =
  "the data directory is empty, but --backup-to or --backup-dir has backups of an earlier cluster: start the " +
  "members that have data, restore a backup, or set --bootstrap-despite-backups to create an empty cluster";
const BACKUPS_UNKNOWN =
  "the data directory is empty, and --backup-to or --backup-dir, which may have backups of an earlier cluster, does " +
  "not respond with a listing: check the bucket, the volume and their permissions, or set --bootstrap-despite-backups to create an empty cluster";

/** The step of an empty member at a first start; undefined if a cluster is already in use. */
export function bootstrapStep(
  { local, peers }: StartupView,
  initial: InitialCluster,
): StartupStep | undefined {
  const running = peers.filter((peer) => peer.kind === "member");
  const clusterId = running[0]?.clusterId;
  const awaitsThisMember = ({ own, clusterId: other }: MemberReport): boolean =>
    other === clusterId && own?.id === initial.ownId && !isStarted(own);
  if (!running.every(awaitsThisMember)) return undefined;
  // That cluster is younger than this process, so this member has never voted in it.
  if (clusterId !== undefined && clusterId === initial.announcedId) {
    return { kind: "bootstrap", clusterId };
  }
  if (!running.every((peer) => peer.isUnused && hasMembers(peer, initial))) return undefined;
  if (local.hasBackups === "unknown") return { kind: "wait", reason: BACKUPS_UNKNOWN };
  if (local.hasBackups) return { kind: "wait", reason: HAS_BACKUPS };
  const reason = missingEvidence(peers);
  if (reason !== undefined) return { kind: "wait", reason };
  const chosen = clusterId ?? (initial.isCoordinator ? initial.announcedId : undefined);
  if (chosen !== undefined) return { kind: "bootstrap", clusterId: chosen };
  return { kind: "wait", reason: "all members are empty; the first by name creates the cluster" };
}

function hasMembers({ members }: MemberReport, { memberIds }: InitialCluster): boolean {
  return members.length === memberIds.length && members.every(({ id }) => memberIds.includes(id));
}

function missingEvidence(peers: readonly PeerReport[]): string | undefined {
  const named = (kind: PeerReport["kind"]): string =>
    peers
      .filter((peer) => peer.kind === kind)
      .map(({ name, urls }) => name ?? urls.join())
      .join(", ");
  const [silent, starting] = [named("silent"), named("starting")];
  const rule = "the data directory is empty, and a new cluster is created only if all members are";
  if (silent !== "")
    return `${rule}; no response from ${silent}: start them or, only if the cluster has never run, set --rejoin=false on the others`;
  if (starting === "") return undefined;
  return `${rule}; data, backups or other --initial-cluster flags at ${starting}: see their logs`;
}
