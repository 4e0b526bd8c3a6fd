// SPDX-License-Identifier: Apache-2.0

import { AlarmRequest, AlarmRequest_AlarmAction, AlarmType } from "../../api/gen/etcdserverpb.ts";
import { ETCD_VERSION, withoutPatch } from "../../api/versions.ts";
import type { CorruptionError } from "../../core/backend/index.ts";
import { type Member, secondsSinceJoining } from "../../core/membership/index.ts";
import type { StoredHash } from "../../core/mvcc/index.ts";
import type { RepairView } from "../../core/startup/index.ts";
import {
  type MemberFiles,
  memberFilePath,
  outvotedError,
  readMemberFiles,
  removeMemberFile,
} from "../../member/index.ts";
import { CORRECTED_TEXT, markCorrupt, recordCorruption } from "../bootstrap/index.ts";
import {
  CorruptionCheck,
  isContradicted,
  OwnHashCheck,
  type PeerHash,
  Scrubber,
  StoreRepair,
} from "../jobs/index.ts";
import { fetchHash, fetchIsCorrupt, fetchVersions } from "../peers/index.ts";
import { proposeOwn } from "../replica/index.ts";
import type { Assembly } from "./assembly.ts";

const CALLER = "assembly/corruption.ts";
const REWRITTEN_TEXT =
  "pages of the store were corrupt on the disk, and were rewritten from memory; check the disk";

/** Reacts to corruption of the store, and exports the metrics. The result is not running yet. */
export function watchStore(assembly: Assembly): Scrubber {
  const { config, backend, member, engines, metrics, disk, paths, clock, logger } = assembly;
  backend.onCorruption((corruption) => member.fail(corruption));
  const { storeHealth } = member;
  const atStart = readMemberFiles(disk, paths);
  let last = atStart.lastCorruption;
  const lastRecorded = () => readMemberFiles(disk, paths, { isLenient: true }).lastCorruption;
  const repair = storeRepair(assembly);
  storeHealth.onDiskError = () => repair.begin();
  assembly.cleanup.add(() => repair.stop());
  const found = (finding: CorruptionError): void => {
    const error = markCorrupt(disk, paths, finding, logger)?.message;
    logger.log("error", CALLER, "found corruption in the store", { error });
    last = lastRecorded() ?? {
      timeMs: clock.unixMs(),
      file: paths.storeFile,
      problem: "",
    };
    // A start after a crash reads the rows that the index lacks, and would fail at a corrupt one.
    if (finding.table === "key") backend.wantIndex("paced");
    repair.begin();
  };
  backend.onFinding(found);
  if (atStart.corruption?.kind === "contradicted") {
    const finding = outvotedError();
    storeHealth.contradicted(finding);
    found(finding);
  }
  const repaired = (text: string, pages: readonly number[]): void => {
    logger.log("error", CALLER, text, { path: paths.storeFile, pages: pages.join() });
    recordCorruption(disk, paths, new Error(text));
    last = lastRecorded();
  };
  backend.correctBits({
    // The other one of two members is no quorum.
    isAllowed: () =>
      !config.rejoin || assembly.state.membership.peersOf(member.loop.memberId).length <= 1,
    corrected: (page) => repaired(CORRECTED_TEXT, [page]),
  });
  const scrubber = new Scrubber({
    intervalMs: config.corruptionChecks.scrubMs,
    backend,
    store: engines.store,
    repaired: (pages) => repaired(REWRITTEN_TEXT, pages),
    ended: (isUnreadable) => storeHealth.scrubEnded(isUnreadable),
    work: member.background.register(() => 0),
    clock,
    logger,
  });
  metrics.collectEach("etcdx_corruption_detected_seconds", (emit) => {
    if (last !== undefined) emit(last.timeMs / 1000, config.name, last.file);
  });
  const rejoinedSeconds = lastRejoinSeconds(assembly, atStart);
  metrics.collect("etcdx_last_rejoin_seconds", () => rejoinedSeconds);
  metrics.collect("etcdx_last_scrub_seconds", () => scrubber.finishedMs / 1000);
  metrics.collect("etcdx_store_checksums_complete", () => Number(backend.hasAllChecksums));
  metrics.collect("etcdx_scrub_overdue_seconds", () => scrubber.overdueMs / 1000);
  metrics.collect("etcdx_store_corrupt", () => Number(storeHealth.needsOperator));
  return scrubber;
}

/** The time in an ID repeats after 194 days, and that of a file changes when it is copied. The earlier one is right. */
function lastRejoinSeconds({ disk, paths, clock }: Assembly, { rejoinedIds }: MemberFiles): number {
  const nowSeconds = Math.floor(clock.unixMs() / 1000);
  const ageSeconds = secondsSinceJoining(rejoinedIds.at(-1) ?? 0n, nowSeconds);
  if (ageSeconds === undefined) return 0;
  const writtenMs = disk.stat(memberFilePath(paths, "rejoined"))?.modifiedMs ?? Infinity;
  return Math.min(nowSeconds - ageSeconds, Math.floor(writtenMs / 1000));
}

function storeRepair(assembly: Assembly): StoreRepair {
  const { config, member, state, peers, client, disk, paths, clock, logger } = assembly;
  const { memberId } = state.identity;
  const survey = async (): Promise<RepairView> => {
    const members = state.membership.members();
    const isCorrupt = new Map<bigint, boolean>();
    const asked = members.map(async ({ id, peerUrls }) => {
      if (id === memberId || peers.links.transport.activeSinceMs(id) === undefined) return;
      const response = await fetchIsCorrupt(client, peerUrls);
      if (response !== undefined) isCorrupt.set(id, response);
    });
    await Promise.all(asked);
    return {
      ownId: memberId,
      leader: member.loop.status().leader,
      members,
      isCorrupt,
      mayRejoin: config.rejoin,
      rejoinedIds: readMemberFiles(disk, paths).rejoinedIds,
      unixSeconds: clock.unixMs() / 1000,
    };
  };
  return new StoreRepair({
    health: member.storeHealth,
    ended: () => {
      // An I/O error leaves no marker, and a Raft snapshot has removed it with the store.
      if (readMemberFiles(disk, paths).corruption === undefined) return;
      removeMemberFile(disk, paths, "corrupt");
      logger.log("info", CALLER, "the corrupt page of the store is not used any more");
    },
    survey,
    transferLeader: (to) => member.loop.transferLeader(to, config.electionTimeoutMs),
    stopMember: (finding) => member.fail(finding),
    random: assembly.random,
    timers: assembly.timers,
    logger,
  });
}

/** Compares the data of this member, while it leads, with that of the others. */
export function corruptionCheck(assembly: Assembly): CorruptionCheck {
  const { config, member, state, timers, logger } = assembly;
  const { memberId } = state.identity;
  const { corruptionChecks } = config;
  const { comparesCompactions, compactionsMs } = corruptionChecks;
  return new CorruptionCheck(
    {
      memberId,
      isLeader: () => member.loop.isReadyLeader,
      currentHash: () => currentHash(assembly),
      compactionHashes: () => member.loop.store.compactionHashes(),
      peerHashes: (revision) => peerHashes(assembly, revision),
      raise: (id) => void raiseCorrupt(assembly, id),
      timers,
      logger,
    },
    { ...corruptionChecks, compactionsMs: comparesCompactions ? compactionsMs : 0 },
  );
}

async function raiseCorrupt({ engines, member }: Assembly, id: bigint): Promise<void> {
  if (engines.alarms.has(id, AlarmType.CORRUPT)) return;
  const action = AlarmRequest_AlarmAction.ACTIVATE;
  const request = { action, memberID: id, alarm: AlarmType.CORRUPT };
  await proposeOwn(member.loop, "alarm", AlarmRequest.encode(request));
}

/** Stops this member for a repair if a majority has other data. Returns what ends the checks. */
export function checkOwnHashes(assembly: Assembly): () => void {
  const { config, member, state, timers, logger } = assembly;
  const { memberId } = state.identity;
  const { checksOwnHashes, compactionsMs } = config.corruptionChecks;
  if (!checksOwnHashes || compactionsMs === 0) return () => {};
  let isStopped = false;
  const own = new OwnHashCheck({
    memberId,
    compactionHashes: () => member.loop.store.compactionHashes(),
    peerHashes: (revision) => voterHashes(assembly, revision),
    outvoted: (revision) => {
      if (isStopped) return;
      const finding = outvotedError(`its keys up to revision ${revision}`);
      if (config.rejoin) return member.fail(finding);
      const problem = finding.message;
      logger.log("error", CALLER, "this member has different data; replace it", { problem });
      raiseCorrupt(assembly, memberId).catch(assembly.failed);
    },
    logger,
  });
  const cancel = timers.every(compactionsMs, () => void own.check().catch(assembly.failed));
  return () => {
    isStopped = true;
    cancel();
  };
}

/** Other minor versions of etcd hash other rows of a compacted revision, so their members count as silent. */
async function voterHashes(
  { client, config, state }: Assembly,
  revision: number,
): Promise<PeerHash[]> {
  const { clusterId, memberId } = state.identity;
  const voters = state.membership.members().filter(({ isLearner }) => !isLearner);
  if (!voters.some(({ id }) => id === memberId)) return [];
  const question = { clusterId, revision, timeoutMs: config.requestTimeoutMs };
  const ask = async ({ id, peerUrls }: Member): Promise<PeerHash> => {
    const version = (await fetchVersions(client, peerUrls))?.server ?? "";
    const isAlike = version.startsWith(`${withoutPatch(ETCD_VERSION)}.`);
    return { id, hash: isAlike ? await fetchHash(client, peerUrls, question) : undefined };
  };
  return Promise.all(voters.filter(({ id }) => id !== memberId).map(ask));
}

/** The error if other members have different data at the same revision. */
export async function initialCorruption(assembly: Assembly): Promise<string | undefined> {
  const own = await currentHash(assembly);
  if (own === undefined) return undefined;
  const peers = await peerHashes(assembly, own.hashRevision);
  if (!isContradicted(own, peers)) return undefined;
  const id = assembly.state.identity.memberId.toString(16);
  return `${id} found data inconsistency with peers; replace this member (etcdctl member remove, add)`;
}

function currentHash({ hashes }: Assembly): Promise<StoredHash | undefined> {
  return new Promise((resolve) => {
    hashes.ofRevision(0, { isOver: false, done: resolve, refused: () => resolve(undefined) });
  });
}

function peerHashes(assembly: Assembly, revision: number): Promise<PeerHash[]> {
  const { client, config, state } = assembly;
  const { clusterId, memberId } = state.identity;
  const others = state.membership.peersOf(memberId);
  const question = { clusterId, revision, timeoutMs: config.requestTimeoutMs };
  return Promise.all(
    others.map(async ({ id, peerUrls }) => ({
      id,
      hash: await fetchHash(client, peerUrls, question),
    })),
  );
}
