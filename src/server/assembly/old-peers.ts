// SPDX-License-Identifier: Apache-2.0
//
// etcd 3.4 panics on entries that later versions added, such as the one by which a member publishes
// its name, and again at every restart. So no such entry is proposed while a member may run 3.4.
//
// With authentication, unpatched releases of later versions apply some writes that etcdx rejects. So a
// member does not enter such a cluster.

import { MIN_CLUSTER_VERSION } from "../../api/versions.ts";
import { pause } from "../../base/contracts/timers.ts";
import { isListedAsObserver } from "../../base/observer.ts";
import { isBefore35, type Member, mayHave34Members } from "../../core/membership/index.ts";
import { unpatchedPeerProblem } from "../../doctor/diagnosis/index.ts";
import { DataDirError } from "../bootstrap/index.ts";
import { fetchVersions, type PeerClient } from "../peers/index.ts";
import type { Assembly } from "./assembly.ts";
import type { Cleanup } from "./cleanup.ts";

const CALLER = "assembly/old-peers.ts";
/** How long a silent peer may delay the start of a member whose cluster version is not known. */
const VERSIONS_WAIT_MS = 1000;
const READ_PAUSE_MS = 100;

export function oldPeerText(urls: readonly string[], version: string): string {
  return (
    `the member at ${urls.join(",")} runs etcd ${version}, which would crash in a cluster with ` +
    "this member; upgrade all members to etcd 3.5 first, or stop them all and start each as etcdx"
  );
}

/** Rejects if one of the members responds as etcd 3.4 or earlier, or with `needsPatches` as an unpatched release. */
export async function rejectOldPeers(
  client: PeerClient,
  peers: readonly Member[],
  { needsPatches = false } = {},
): Promise<void> {
  const check = async (peer: Member) => {
    const release = await releaseOf(client, peer);
    if (release.version !== undefined && isBefore35(release.version))
      throw new DataDirError(oldPeerText(peer.peerUrls, release.version));
    return release;
  };
  const releases = await Promise.all(peers.map(check));
  const problem = needsPatches ? unpatchedPeerProblem(releases) : undefined;
  if (problem !== undefined) throw new DataDirError(problem);
}

async function releaseOf(client: PeerClient, { name, peerUrls }: Member) {
  return { name, version: (await fetchVersions(client, peerUrls))?.server };
}

/**
 * Rejects if this member is new in a cluster with authentication and an unpatched peer. No peer tells a
 * stranger whether authentication is enabled, so the member copies the data first. Until it has published
 * its name it serves no client, and no leader gives it a vote.
 */
async function rejectUnpatchedJoin(assembly: Assembly, isStopped: () => boolean): Promise<void> {
  const { config, client, member, engines } = assembly;
  const { membership, identity, known } = assembly.state;
  const isNew = (): boolean => !membership.member(identity.memberId)?.name;
  if (config.allowsUnpatchedPeers || !isNew()) return;
  const findProblem = async (members: readonly Member[]): Promise<string | undefined> => {
    const others = members.filter(({ id }) => id !== identity.memberId);
    return unpatchedPeerProblem(await Promise.all(others.map((peer) => releaseOf(client, peer))));
  };
  // At the first start the peers have just responded. At a later one they may be down, or unknown.
  if (known !== undefined && (await findProblem(known)) === undefined) return;
  // A founder's name is in its WAL, and so may be that of a member that has crashed.
  const mayDecide = (): boolean => !isNew() || member.loop.status().leader !== 0n;
  while (!isStopped() && !(await member.loop.until(mayDecide, config.requestTimeoutMs)));
  if (isNew()) await catchUp(assembly, isStopped);
  if (isStopped() || !isNew() || !engines.auth.isEnabled) return;
  const problem = await findProblem(membership.members());
  if (problem !== undefined) throw new DataDirError(problem);
}

async function catchUp({ member, timers }: Assembly, isStopped: () => boolean): Promise<void> {
  const isCaughtUp = (): Promise<boolean> =>
    new Promise((resolve) =>
      member.loop.read({ serve: () => resolve(true), unserved: () => resolve(false) }),
    );
  while (!isStopped() && !(await isCaughtUp())) await pause(timers, READ_PAUSE_MS);
}

/**
 * Publishes the member's name and client URLs, and resolves when it may serve. While a member may
 * run etcd 3.4 it serves with the attributes that it had, and publishes later.
 */
export async function publishWhenSafe(assembly: Assembly, cleanup: Cleanup): Promise<void> {
  const { config, client, member, state, logger } = assembly;
  const { membership, identity } = state;
  const { loop } = member;
  const own = membership.member(identity.memberId);
  // An observer that restarts adds no entry, and reports its state without a quorum too.
  if (config.isObserver && own?.name === config.name && isListedAsObserver(own)) return;
  const urls = config.isObserver ? [] : config.advertiseClientUrls.map(({ text }) => text);
  const isSafe = (): boolean => !isBefore35(membership.clusterVersion ?? MIN_CLUSTER_VERSION);
  let isStopped = false;
  cleanup.add(() => {
    isStopped = true;
  });
  // While the WAL is being applied, a larger cluster has one member too.
  const isAlone = membership.size === 1;
  await rejectUnpatchedJoin(assembly, () => isStopped);
  if (isStopped) return;
  if (isSafe() || isAlone) return member.join(config.name, urls);
  const warn = (error: string): void => {
    const fields = { "local-member-id": identity.memberId.toString(16), error };
    logger.log("warn", CALLER, "failed to publish local member to cluster through raft", fields);
  };
  // Once there is a leader, a quorum of the members is there to be asked.
  const hasLeader = (): boolean => loop.status().leader !== 0n;
  while (!isStopped && !(await loop.until(hasLeader, config.requestTimeoutMs))) warn("timeout");
  if (isStopped) return;
  const others = membership.members().filter(({ id }) => id !== identity.memberId);
  const asked = rejectOldPeers(client, others);
  await Promise.race([asked, loop.until(isSafe, VERSIONS_WAIT_MS)]);
  if (!mayHave34Members(membership)) return member.join(config.name, urls);
  await catchUp(assembly, () => isStopped);
  const publishLater = async (): Promise<void> => {
    const mayPublish = (): boolean => !mayHave34Members(membership);
    while (!isStopped && !(await loop.until(mayPublish, config.requestTimeoutMs))) {
      warn(
        "the cluster version is still 3.4: start the remaining members as etcdx, or remove them",
      );
    }
    if (!isStopped) await member.join(config.name, urls);
  };
  publishLater().catch(assembly.failed);
}
