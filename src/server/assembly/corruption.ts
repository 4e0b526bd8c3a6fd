// SPDX-License-Identifier: Apache-2.0

import type { CorruptionError } from "../../core/backend/index.ts";
import { secondsSinceJoining } from "../../core/membership/index.ts";
import type { RepairView } from "../../core/startup/index.ts";
import {
  type MemberFiles,
  memberFilePath,
  outvotedError,
  readMemberFiles,
  removeMemberFile,
} from "../../member/index.ts";
import { CORRECTED_TEXT, markCorrupt, recordCorruption } from "../bootstrap/index.ts";
import { Scrubber, StoreRepair } from "../jobs/index.ts";
import { fetchIsCorrupt } from "../peers/index.ts";
import type { Assembly } from "./assembly.ts";

const CALLER = "assembly/corruption.ts";
const REWRITTEN_TEXT =
  "pages of the store were corrupt on the disk, and were rewritten from memory; check the disk";

export interface StoreWatch {
  /** It is not running yet. */
  readonly scrubber: Scrubber;
  /** A majority has other keys. */
  contradicted(finding: CorruptionError): void;
}

/** Reacts to corruption of the store, and exports the metrics. */
export function watchStore(assembly: Assembly, atStart: MemberFiles): StoreWatch {
  const { config, backend, member, engines, metrics, disk, paths, clock, logger } = assembly;
  backend.onCorruption((corruption) => member.fail(corruption));
  const { storeHealth } = member;
  let last = atStart.lastCorruption;
  const lastRecorded = () => readMemberFiles(disk, paths, { isLenient: true }).lastCorruption;
  const repair = storeRepair(assembly, atStart);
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
  const contradicted = (finding: CorruptionError): void => {
    storeHealth.contradicted(finding);
    found(finding);
  };
  if (atStart.corruption?.kind === "contradicted") contradicted(outvotedError());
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
  return { scrubber, contradicted };
}

/** The time in an ID repeats after 194 days, and that of a file changes when it is copied. The earlier one is right. */
function lastRejoinSeconds({ disk, paths, clock }: Assembly, { rejoinedIds }: MemberFiles): number {
  const nowSeconds = Math.floor(clock.unixMs() / 1000);
  const ageSeconds = secondsSinceJoining(rejoinedIds.at(-1) ?? 0n, nowSeconds);
  if (ageSeconds === undefined) return 0;
  const writtenMs = disk.stat(memberFilePath(paths, "rejoined"))?.modifiedMs ?? Infinity;
  return Math.min(nowSeconds - ageSeconds, Math.floor(writtenMs / 1000));
}

function storeRepair(assembly: Assembly, { rejoinedIds }: MemberFiles): StoreRepair {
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
      awaitsOperator:
        member.storeHealth.condition.kind === "contradicted" &&
        !readMemberFiles(disk, paths).isDiscarded,
      rejoinedIds,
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
