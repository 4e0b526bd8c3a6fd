// SPDX-License-Identifier: Apache-2.0
//
// Opens or creates the store and the WAL of a member, by carrying out the steps that `nextStartStep`
// chooses. All checks that can refuse the start come before either is opened, since opening changes
// both: a refused start changes nothing.

import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";
import { invariant } from "../../base/invariant.ts";
import {
  type Backend,
  correctPage,
  corruptionIn,
  markStore,
  openLmdbBackend,
  openMemoryBackend,
} from "../../core/backend/index.ts";
import { isEmptyHardState } from "../../core/raft/index.ts";
import {
  type DataFault,
  type KnownCorruption,
  nextStartStep,
  type StartMarkers,
  type StartOutcome,
  type StartStep,
} from "../../core/startup/index.ts";
import { Wal } from "../../core/wal/index.ts";
import {
  bootstrapCluster,
  encodeMetadata,
  markForced,
  markRunning,
  markUnconfirmed,
  memberFilePath,
  readMemberFiles,
  recordRejoin,
  removeMemberFile,
} from "../../member/index.ts";
import { type CheckDataOptions, checkData } from "./check-data.ts";
import { withoutLog } from "./check-position.ts";
import { checkStore, corruptStoreError } from "./check-store.ts";
import { CORRECTED_TEXT, recordCorruption, reportCorruptMeta } from "./corruption-record.ts";
import {
  CorruptDataDirError,
  DataDirError,
  type DataPaths,
  prepareStore,
  storeError,
} from "./data-dir.ts";
import {
  type ClusterAt,
  forceNewCluster,
  rejectIfGrown,
  rejectIfQuorumRuns,
} from "./force-new-cluster.ts";
import {
  type FoundingOptions,
  foundMember,
  type Joining,
  joinMember,
  type MemberState,
  type OpenedLog,
  type StateOptions,
  stateOf,
} from "./member-state.ts";
import { rebuildIfDerived } from "./rebuild-derived.ts";
import { rebuildFromWal } from "./rebuild-from-wal.ts";
import { placeReceivedStore } from "./received-store.ts";
import {
  type BackupSearch,
  localDisk,
  moveDataAside,
  type Rejoining,
  type StartPlan,
} from "./rejoin.ts";

const CALLER = "bootstrap/open-member.ts";

export interface OpenedMember {
  readonly backend: Backend;
  readonly state: MemberState;
}

/** How to create a member that has no WAL yet. */
export type BootstrapMode =
  | { readonly kind: "found"; readonly founding: () => Promise<FoundingOptions> }
  | { readonly kind: "join"; readonly joining: () => Promise<Joining> };

export interface OpenMemberOptions extends StateOptions {
  readonly bootstrapMode: BootstrapMode;
  /** Whether an existing member continues without all others of its cluster. */
  readonly forceNewCluster?: boolean;
  /** Whether that may follow a forced start although the cluster has grown since, as with etcd. */
  readonly mayForceAgain?: boolean;
  /** Shows whether the others still run, which forbids `forceNewCluster`. */
  readonly clusterAt?: ClusterAt;
  /** Has a member whose data is lost or corrupt join its cluster again. */
  readonly rejoining?: Rejoining | undefined;
  /** With `rejoining`, keeps an empty member from creating a cluster beside backups. */
  readonly searchBackups?: (() => BackupSearch) | undefined;
  readonly logger: Logger;
}

/**
 * The caller holds the directory's lock. Rejects with a `DataDirError` if the member cannot
 * continue from its WAL and store.
 */
export async function openMember(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions,
): Promise<OpenedMember> {
  const mode = options.forceNewCluster ? "forced" : options.rejoining ? "rejoin" : "alone";
  let corruption: KnownCorruption = "none";
  let last: StartOutcome<Fault> = { kind: "began" };
  for (;;) {
    const [files, hasWal] = [readMemberFiles(disk, paths), Wal.exists(disk, paths.wal)];
    const step: StartStep<Fault> = nextStartStep({ mode, files, hasWal, corruption, last });
    if (step.kind === "refuse") throw refusal(paths, files, step.marker);
    if (step.kind === "fail") throw step.fault.error;
    if (step.kind === "askPeers") corruption = step.corruption;
    const result: Result = await perform(disk, paths, options, step);
    if ("backend" in result) return result;
    last = result;
  }
}

interface Fault extends DataFault {
  readonly error: CorruptDataDirError;
}

type Step<Kind> = Extract<StartStep<Fault>, { kind: Kind }>;
type Result = OpenedMember | StartOutcome<Fault>;

async function perform(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions,
  step: Exclude<StartStep<Fault>, Step<"refuse" | "fail">>,
): Promise<Result> {
  const { logger } = options;
  switch (step.kind) {
    case "askPeers":
      return askPeers(disk, paths, options, step);
    case "create":
      return begin(disk, paths, options);
    case "open":
      return open(disk, paths, options, step);
    case "rebuild": {
      const isRebuilt =
        (await rebuildIfDerived(disk, paths, logger)) ||
        (await rebuildFromWal(disk, paths, logger));
      if (!isRebuilt) return { kind: "notRebuilt", fault: step.fault };
      recordCorruption(disk, paths, step.fault.error);
      forgetFailures(disk, paths);
      return { kind: "rebuilt" };
    }
    case "correct":
      if (!(await correctPage(paths.store, step.page)))
        return { kind: "notCorrected", fault: step.fault };
      logger.log("error", CALLER, CORRECTED_TEXT, { path: paths.storeFile, pages: step.page });
      recordCorruption(disk, paths, new Error(CORRECTED_TEXT));
      return { kind: "corrected" };
  }
}

function refusal(paths: DataPaths, files: StartMarkers, marker: keyof StartMarkers): DataDirError {
  if (marker === "lostEntries" || marker === "outdated") return new DataDirError(files[marker]);
  if (marker === "diverged")
    return new DataDirError(`${files.diverged}. A replacement of its data needs --rejoin`);
  const id = files.rejoining?.clusterId;
  const cluster = id === undefined ? "its cluster" : `cluster ${id.toString(16)}`;
  return new DataDirError(
    `this member was about to rejoin ${cluster} under a new ID: start it with --rejoin, or empty ` +
      `${paths.member} and add the member`,
  );
}

async function askPeers(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions,
  { corruption, fault }: Step<"askPeers">,
): Promise<Result> {
  const { rejoining, logger } = options;
  invariant(rejoining !== undefined, "only a member with --rejoin asks its peers");
  if (fault !== undefined) {
    const text = "the data is corrupt; looking for peers to replace it from";
    logger.log("error", CALLER, text, { "data-dir": paths.data, error: fault.error.message });
    recordCorruption(disk, paths, fault.error);
  }
  const backups = options.searchBackups?.();
  const plan = await rejoining
    .plan(localDisk(disk, paths, { backups, corruption }))
    .finally(() => backups?.stop());
  return plan.kind === "resume" ? { kind: "mayResume" } : beginPlanned(disk, paths, options, plan);
}

async function open(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions,
  { attempt, mayRejoin, fault: tolerated }: Step<"open">,
): Promise<Result> {
  try {
    const toleratesCorruption = attempt === "tolerant";
    const opened = await reopen(disk, paths, { ...options, mayRejoin, toleratesCorruption });
    // A contradiction is no finding in a page: the member takes it from its marker.
    const finding = tolerated?.kind === "damaged" ? corruptionIn(tolerated.error) : undefined;
    if (finding !== undefined) opened.backend.reportFinding(finding);
    return opened;
  } catch (error) {
    if (!(error instanceof CorruptDataDirError)) throw error;
    return { kind: "notOpened", attempt, fault: faultOf(disk, paths, error) };
  }
}

function faultOf(disk: Disk, paths: DataPaths, error: CorruptDataDirError): Fault {
  const finding = corruptionIn(error);
  if (finding === undefined)
    return { kind: disk.stat(paths.storeFile)?.size ? "wal" : "missing", error };
  return { kind: finding.isOutvoted ? "contradicted" : "damaged", page: finding.page, error };
}

async function beginPlanned(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions,
  plan: Exclude<StartPlan, { kind: "resume" }>,
): Promise<OpenedMember> {
  if (plan.kind === "bootstrap") {
    const bootstrapMode: BootstrapMode = { kind: "found", founding: async () => plan.founding };
    return begin(disk, paths, { ...options, bootstrapMode });
  }
  if (plan.isRejoin) recordRejoin(disk, paths, plan.joining.identity.memberId);
  moveDataAside(disk, paths, options.logger);
  const bootstrapMode: BootstrapMode = { kind: "join", joining: async () => plan.joining };
  const opened = await begin(disk, paths, { ...options, bootstrapMode });
  removeMemberFile(disk, paths, "rejoining");
  return opened;
}

async function begin(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions,
): Promise<OpenedMember> {
  const { logger } = options;
  const applied = checkStore(disk, paths)?.boundary.consistentIndex ?? 0;
  if (applied > 0) throw withoutLog(paths);
  const first = await firstState(disk, paths, options);
  // They describe the WAL before this one.
  removeMemberFile(disk, paths, "restored");
  removeMemberFile(disk, paths, "origin");
  forgetDifferences(disk, paths);
  forgetFailures(disk, paths);
  const opened = await withStore(disk, paths, options, first);
  const { memberId, clusterId } = opened.state.identity;
  const ids = { "local-member-id": memberId.toString(16), "cluster-id": clusterId.toString(16) };
  logger.log("info", CALLER, "starting local member", ids);
  return opened;
}

async function firstState(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions,
): Promise<(backend: Backend) => MemberState> {
  const { bootstrapMode, wal, learnersMax } = options;
  removeMemberFile(disk, paths, "unconfirmed");
  if (bootstrapMode.kind === "join") {
    const joining = await bootstrapMode.joining();
    return (backend) => joinMember(disk, paths, backend, joining, options);
  }
  const founding = await bootstrapMode.founding();
  // With --rejoin, all peers have responded before the bootstrap.
  if (options.rejoining === undefined && founding.members.length > 1) markUnconfirmed(disk, paths);
  return (backend) => foundMember(disk, paths, backend, { ...founding, wal, learnersMax });
}

async function reopen(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions & CheckDataOptions,
): Promise<OpenedMember> {
  const { logger } = options;
  const isAlone = options.forceNewCluster === true;
  const log = checkData(disk, paths, options);
  try {
    if (isAlone) {
      const stored = checkStore(disk, paths) ?? openMemoryBackend();
      if (options.mayForceAgain !== true && readMemberFiles(disk, paths).wasForced)
        rejectIfGrown(log, stored, memberFilePath(paths, "forced"));
      if (options.clusterAt !== undefined) await rejectIfQuorumRuns(log, stored, options.clusterAt);
    }
    // The last process may have been killed after it had renamed the WAL or a store, and before the sync.
    for (const directory of [paths.member, paths.snap, paths.store])
      if (disk.stat(directory) !== undefined) disk.syncDirectory(directory);
    const begun = await withFounding(log, options);
    return await withStore(disk, paths, options, (backend) => {
      const ended = isAlone ? forceNewCluster(begun, backend, logger) : begun;
      if (isAlone) {
        removeMemberFile(disk, paths, "corrupt");
        forgetDifferences(disk, paths);
        removeMemberFile(disk, paths, "lost-entries");
        removeMemberFile(disk, paths, "rejoining");
      }
      return stateOf(disk, paths, ended, backend, options);
    });
  } catch (cause) {
    log.wal.close();
    throw cause;
  }
}

/**
 * An empty log belongs to a joining member, or to one that lost power before the founding entries
 * were written, by an older release that gave the WAL its name too early.
 */
async function withFounding(log: OpenedLog, options: OpenMemberOptions): Promise<OpenedLog> {
  const { bootstrapMode, logger } = options;
  const isBegun = log.start.index > 0 || log.entries.length > 0 || !isEmptyHardState(log.hardState);
  // With --rejoin the initial entries are written together with the WAL, or come from the leader.
  if (isBegun || bootstrapMode.kind === "join" || options.rejoining !== undefined) return log;
  const { members, name, token } = await bootstrapMode.founding();
  const { identity, hardState, entries } = bootstrapCluster(members, name, token);
  if (Buffer.compare(encodeMetadata(identity), log.metadata) !== 0) {
    const text =
      "the WAL is still empty: this member waits for the cluster it was added to; the first " +
      "member of a new cluster needs the flags of its first start";
    logger.log("warn", CALLER, text);
    return log;
  }
  log.wal.append(hardState, entries);
  log.wal.syncNow();
  return { ...log, hardState, entries };
}

/** They concern a store that has been replaced. */
function forgetFailures(disk: Disk, paths: DataPaths): void {
  removeMemberFile(disk, paths, "corrupt");
  removeMemberFile(disk, paths, "running");
}

/** They concern data that this member has replaced, or members that it has left behind. */
function forgetDifferences(disk: Disk, paths: DataPaths): void {
  for (const name of ["diverged", "outdated", "uncompared", "discarded"] as const)
    removeMemberFile(disk, paths, name);
}

/** Opens or creates the store, and closes it again if the rest fails. */
async function withStore(
  disk: Disk,
  paths: DataPaths,
  { logger, forceNewCluster: isForced }: OpenMemberOptions,
  use: (backend: Backend) => MemberState,
): Promise<OpenedMember> {
  prepareStore(disk, paths, logger);
  markRunning(disk, paths);
  const begunMs = performance.now();
  reportCorruptMeta(disk, paths, logger);
  const backend = await openStore(disk, paths);
  const took = durationText(performance.now() - begunMs);
  logger.log("info", CALLER, "opened backend db", { path: paths.storeFile, took });
  try {
    const state = use(backend);
    // Only after the WAL has the removals, so that an interrupted forced start can be repeated.
    if (isForced) markForced(disk, paths);
    else removeMemberFile(disk, paths, "forced");
    return { backend, state };
  } catch (cause) {
    await backend.close();
    throw corruptStoreError(paths, cause) ?? cause;
  }
}

/** Replaces the store by a state that a leader has sent and the WAL confirms. */
export async function openReceivedStore(
  disk: Disk,
  paths: DataPaths,
  index: number,
  logger: Logger,
): Promise<Backend> {
  placeReceivedStore(disk, paths, index, logger);
  removeMemberFile(disk, paths, "corrupt");
  return openStore(disk, paths);
}

async function openStore(disk: Disk, paths: DataPaths): Promise<Backend> {
  try {
    const isThere = (disk.stat(paths.storeFile)?.size ?? 0) > 0;
    if (isThere) markStore(disk, paths.storeFile);
    return await openLmdbBackend(paths.store, { directoryOps: disk });
  } catch (cause) {
    throw corruptStoreError(paths, cause) ?? storeError(paths, cause);
  }
}
