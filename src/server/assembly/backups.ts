// SPDX-License-Identifier: Apache-2.0

import { AlarmType } from "../../api/gen/etcdserverpb.ts";
import type { Position } from "../../core/archive/index.ts";
import { markOutdated } from "../../member/index.ts";
import type { BackupConfig } from "../../recovery/files/index.ts";
import { BackupJobs } from "../../recovery/save/index.ts";
import { WHOLE_CLUSTER } from "../jobs/index.ts";
import { fetchLastBackup, fetchTimeline } from "../peers/index.ts";
import type { MemberBase } from "./base.ts";
import type { Peers } from "./peers.ts";
import { positionOf } from "./position.ts";

const CORRUPT_TEXT =
  "the alarm CORRUPT is active, and the keys of this member may be wrong; run etcdx doctor";

type Parts = MemberBase & { readonly peers: Peers };

export function memberBackupJobs(parts: Parts, config: BackupConfig): BackupJobs {
  const { state, paths, backend, engines, clock, timers, logger } = parts;
  const { isObserver } = parts.config;
  return new BackupJobs({
    job: { config, identity: state.identity, paths },
    file: parts.timeline,
    commitAtStart: state.storage.initialState().hardState.commit,
    applied: () => readLinearizably(parts),
    isCurrent: async () => (await readLinearizably(parts)) !== undefined,
    appliedIndex: () => backend.boundary.consistentIndex,
    storedIndex: () => engines.replica.storedIndex,
    durableIndexMax: () => engines.replica.durableIndexMax,
    revision: () => engines.store.currentRevision,
    behindSinceMs: () => parts.upToDate.behindSinceMs,
    storeBytes: () => backend.usedBytes,
    ownTag: isObserver ? parts.random.intBelow(2 ** 32) : undefined,
    otherMemberIds: () => otherMemberIds(parts),
    ofPeers: () => askPeers(parts, (urls) => fetchTimeline(parts.client, urls, state.identity)),
    others: () =>
      askPeers(parts, async (urls, id) => {
        // The voters do not take turns with an observer.
        if (isObserver) return undefined;
        const last = await fetchLastBackup(parts.client, urls);
        return last && { id, ...last };
      }),
    contradictedAfter: () =>
      parts.member.storeHealth.condition.kind === "contradicted"
        ? parts.member.storeHealth.equalRevision
        : undefined,
    leader: () => parts.member.loop.status().leader,
    open: async () => {
      // Its backups would pass every check, and replace the good ones.
      const ids = [state.identity.memberId, WHOLE_CLUSTER];
      if (ids.some((id) => engines.alarms.has(id, AlarmType.CORRUPT)))
        throw new Error(CORRUPT_TEXT);
      return parts.exportStore("database", config.recipients);
    },
    status: parts.backupStatus,
    clock,
    timers,
    logger,
  });
}

/** Rejects if the cluster's own backups have writes that it lacks, as after a mount that has failed. */
export async function rejectOldStore({
  config,
  backups,
  disk,
  paths,
}: MemberBase & { readonly backups: BackupJobs | undefined }): Promise<void> {
  // A forced start is deliberate, and without syncs every power failure loses writes.
  const isWaived =
    config.bootstrapsDespiteBackups || config.forceNewCluster || config.unsafeNoFsync;
  if (!config.rejoin || isWaived || !(await backups?.hasLaterWrites())) return;
  const error = new Error(
    `--backup-dir or --backup-to has writes of this cluster that ${paths.data} lacks, so that directory is an ` +
      "older copy, or a copy of this cluster has used the same backups: check which volume is mounted, or restore " +
      "the backups. To go on without those writes, start each member once with --bootstrap-despite-backups",
  );
  markOutdated(disk, paths, error.message);
  throw error;
}

function otherMemberIds({ state }: Parts): bigint[] {
  const ids = state.membership.members().map(({ id }) => id);
  return ids.filter((id) => id !== state.identity.memberId);
}

/** The responses of those other members that have one. */
async function askPeers<T>(
  parts: Parts,
  ask: (urls: readonly string[], id: bigint) => Promise<T | undefined>,
): Promise<T[]> {
  const { transport } = parts.peers.links;
  const { membership, identity } = parts.state;
  const responses = await Promise.all(
    membership.peersOf(identity.memberId).map(({ id }) => ask(transport.urlsOf(id), id)),
  );
  return responses.filter((response) => response !== undefined);
}

/** Undefined without a quorum, or with a stalled WAL: callers read the WAL up to this position. */
export async function readLinearizably(parts: Parts): Promise<Position | undefined> {
  const { member, config } = parts;
  const position = await new Promise<Position | undefined>((resolve) => {
    const serve = (): void => resolve(positionOf(parts));
    member.loop.read({ serve, unserved: () => resolve(undefined) });
  });
  const isStored = position && (await member.whenStored(config.requestTimeoutMs));
  return isStored ? position : undefined;
}
