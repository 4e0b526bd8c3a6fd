// SPDX-License-Identifier: Apache-2.0
//
// Connects the comparison with the other members to this member, and acts on its findings.

import { AlarmRequest, AlarmRequest_AlarmAction, AlarmType } from "../../api/gen/etcdserverpb.ts";
import { ETCD_VERSION, withoutPatch } from "../../api/versions.ts";
import type { StoredHash } from "../../core/mvcc/index.ts";
import {
  type MemberFiles,
  markDisputed,
  outvotedError,
  removeMemberFile,
} from "../../member/index.ts";
import { refusalStatus } from "../grpc/index.ts";
import { type ComparedPeer, Comparison, type Finding, isContradicted } from "../jobs/index.ts";
import { fetchHash, fetchPosition, fetchVersions } from "../peers/index.ts";
import { DISPUTED_TEXT, proposeOwn } from "../replica/index.ts";
import type { Assembly } from "./assembly.ts";
import type { StoreWatch } from "./corruption.ts";
import { stopForOtherLog } from "./diverged.ts";
import { positionOf, sampleAt } from "./position.ts";

const CALLER = "assembly/comparison.ts";
/** A peer hashes this much in a second even from a slow disk, which extends the wait for its response. */
const HASHED_BYTES_PER_MS = 10_000;
const DISPUTE_REMEDY =
  "start the missing members, whose keys decide. If they are lost or need a Raft snapshot, stop the member whose keys " +
  "you distrust, and restart the other with --compare-hashes=false; see docs/reference/corruption.md#if-no-majority-decides";

/** The result is not running yet. */
export function buildComparison(
  assembly: Assembly,
  atStart: MemberFiles,
  watch: StoreWatch,
): Comparison {
  const { config, member, state, endpoint, disk, paths, logger } = assembly;
  const { loop, storeHealth } = member;
  const { checksOwnHashes, comparesCompactions, compactionsMs, currentMs } =
    config.corruptionChecks;
  let uncompared = checksOwnHashes ? atStart.uncompared : undefined;
  storeHealth.isDisputed = uncompared === "disputed";
  const judged = ({ verdict, revision, isOfHashes }: Finding): void => {
    if (verdict === "contradicted") {
      watch.contradicted(outvotedError(`its keys up to revision ${revision}`));
      assembly.backups?.checkSchedule();
    } else if (verdict === "disputed" && uncompared !== "disputed") {
      [uncompared, storeHealth.isDisputed] = ["disputed", true];
      const text = `this member stops serving keys: ${DISPUTED_TEXT}`;
      logger.log("error", CALLER, text, { revision, "next-step": DISPUTE_REMEDY });
      markDisputed(disk, paths);
    } else if (verdict === "confirmed" && isOfHashes) {
      storeHealth.equalRevision = Math.max(storeHealth.equalRevision, revision);
      if (uncompared === undefined) return;
      [uncompared, storeHealth.isDisputed] = [undefined, false];
      logger.log("info", CALLER, "a majority of the members has the same keys", { revision });
      removeMemberFile(disk, paths, "uncompared");
    }
    // The gate judges a stream only when it begins.
    if (!storeHealth.servesKeys) endpoint.watch.failAll(refusalStatus.unreadable);
  };
  return new Comparison({
    member: {
      id: loop.memberId,
      isLeader: () => loop.isReadyLeader,
      judgesItself: () =>
        checksOwnHashes &&
        state.membership.member(loop.memberId)?.isLearner === false &&
        storeHealth.condition.kind !== "contradicted",
      uncompared: () => uncompared,
      position: () => positionOf(assembly),
      sampleAt: (point) => sampleAt(assembly, point),
      currentHash: () => currentHash(assembly),
      compactionHashes: () => loop.store.compactionHashes(),
    },
    peers: () => peersOf(assembly),
    judged,
    hasOtherLog: (leader, index) => stopForOtherLog(assembly, leader, index),
    raise: (id) => void raiseCorrupt(assembly, id).catch(assembly.failed),
    roundMs: checksOwnHashes || comparesCompactions ? compactionsMs : 0,
    alarmsAtCompactions: comparesCompactions,
    currentMs,
    clock: assembly.clock,
    timers: assembly.timers,
    logger,
  });
}

function peersOf({ client, config, state, backend }: Assembly): ComparedPeer[] {
  const { identity } = state;
  const timeoutMs = config.requestTimeoutMs + Math.floor(backend.usedBytes / HASHED_BYTES_PER_MS);
  return state.membership.peersOf(identity.memberId).map(({ id, isLearner, peerUrls }) => ({
    id,
    isVoter: !isLearner,
    position: (own) => fetchPosition(client, peerUrls, identity, own),
    isAlike: async () => {
      const version = (await fetchVersions(client, peerUrls, undefined, true))?.server ?? "";
      return version.startsWith(`${withoutPatch(ETCD_VERSION)}.`);
    },
    hash: (revision) => fetchHash(client, peerUrls, { ...identity, revision, timeoutMs }),
  }));
}

async function raiseCorrupt({ engines, member }: Assembly, id: bigint): Promise<void> {
  if (engines.alarms.has(id, AlarmType.CORRUPT)) return;
  const action = AlarmRequest_AlarmAction.ACTIVATE;
  const request = { action, memberID: id, alarm: AlarmType.CORRUPT };
  await proposeOwn(member.loop, "alarm", AlarmRequest.encode(request));
}

/** For etcd's gate `InitialCorruptCheck`: the error if other members have different data at the same revision. */
export async function initialCorruption(assembly: Assembly): Promise<string | undefined> {
  const own = await currentHash(assembly);
  if (own === undefined) return undefined;
  const peers = await Promise.all(
    peersOf(assembly).map(async ({ id, hash }) => ({ id, hash: await hash(own.hashRevision) })),
  );
  if (!isContradicted(own, peers)) return undefined;
  const id = assembly.state.identity.memberId.toString(16);
  return `${id} found data inconsistency with peers; replace this member (etcdctl member remove, add)`;
}

function currentHash({ hashes }: Assembly): Promise<StoredHash | undefined> {
  return new Promise((resolve) => {
    hashes.ofRevision(0, { isOver: false, done: resolve, refused: () => resolve(undefined) });
  });
}
