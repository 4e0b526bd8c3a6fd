// SPDX-License-Identifier: Apache-2.0

import { dirname, join, relative, resolve, sep } from "node:path";
import { isBucketUrl } from "../base/bucket-url.ts";
import {
  checkInitialCluster,
  type HostAddress,
  parseInitialCluster,
  parseMemberUrls,
} from "../base/cluster-urls/index.ts";
import type { Disk } from "../base/contracts/disk.ts";
import { goQuote } from "../base/go-quote.ts";
import { OperatingError } from "../base/operating-error.ts";
import { checkHash, MISSING_HASH } from "../member/conversion/check-hash.ts";
import { describeFailure, type Spelling } from "../member/conversion/describe-failure.ts";
import { StoppedError } from "../member/conversion/work-thread.ts";
import { dataPaths, type InitialMember } from "../member/index.ts";
import { createHostLookup } from "../platform/host-lookup.ts";
import { isEncryptedFile } from "../recovery/files/index.ts";
import type { ArchiveSource } from "../recovery/read/choose-timeline.ts";
import { needsCopy } from "../recovery/read/decryption.ts";
import { type BuildHooks, buildInWorker } from "./build/build-in-worker.ts";
import type { BuildJob } from "./build/build-thread.ts";
import type { DirectoryFormat, RestoreHistory, RestoreNote } from "./build/restore-build.ts";
import { refuseUsed, storeAt } from "./build/store-database.ts";
import type { StorageVersion } from "./build/version-edits.ts";
import { rejectEncoded, rejectPipe } from "./database/unsupported-file.ts";
import type { Plan } from "./repair/choose-repair.ts";
import { leftIn, UnfinishedDirectory } from "./unfinished-directory.ts";

export { bumpAbove, REVISIONS_AHEAD } from "../core/archive/index.ts";
export type { InitialMember };

const CLUSTER_PREFIX = "error setting up initial cluster: ";

/** A restore as requested by the user; paths and URLs unchanged. */
export interface RestoreRequest {
  readonly snapshot: string;
  readonly dataDir: string;
  /** Empty for the usual place in the data directory. */
  readonly walDir: string;
  readonly format: DirectoryFormat;
  readonly name: string;
  readonly initialCluster: string;
  readonly token: string;
  readonly advertisePeerUrls: string;
  readonly skipsHashCheck: boolean;
  readonly bumpRevision: number;
  /** Whether the revisions before a bump stay readable; etcd marks them as compacted. */
  readonly keepsHistory?: boolean;
  /** That of etcdutl by default. */
  readonly history?: RestoreHistory;
  /** What to recover of stopped members; `snapshot` is then one of their directories. */
  readonly plan?: Plan;
  /** The archive to replay; `snapshot` is then its location. */
  readonly archive?: Omit<ArchiveSource, "identities"> | undefined;
  /** Private keys of age. Undefined to read no compressed file either, as etcdutl does. */
  readonly identities?: readonly string[] | undefined;
  /**
   * The oldest etcd that must be able to start with a directory restored from a store; 3.7 by
   * default.
   */
  readonly storageVersion?: StorageVersion;
}

/** The members of the new cluster, after etcd's checks. Rejects with an `OperatingError`. */
export async function restoredMembers(
  request: RestoreRequest,
  addressOf: HostAddress = createHostLookup(),
): Promise<InitialMember[]> {
  const cluster = parseInitialCluster(request.initialCluster);
  if (!cluster.ok) throw new OperatingError(withoutPrefix(cluster.error));
  const advertised = parseMemberUrls(request.advertisePeerUrls.split(","));
  if (!advertised.ok) throw new OperatingError(advertised.error);
  const own = {
    name: request.name,
    initialClusterState: "new",
    advertisePeerUrls: advertised.urls,
  };
  const problem = await checkInitialCluster(own, cluster.members, addressOf);
  if (problem !== undefined) throw new OperatingError(problem);
  return [...cluster.members].map(([name, urls]) => ({
    name,
    peerUrls: urls.map((url) => url.text),
  }));
}

function withoutPrefix(text: string): string {
  return text.startsWith(CLUSTER_PREFIX) ? text.slice(CLUSTER_PREFIX.length) : text;
}

/**
 * Refuses a non-empty data directory and an existing log directory, except for one left in this
 * data directory by an interrupted restore.
 */
export function checkTargets(disk: Disk, { snapshot, dataDir, walDir }: RestoreRequest): void {
  rejectPipe(snapshot);
  const data = resolve(dataDir);
  if (!isEmptyOrAbsent(disk, data)) {
    throw new OperatingError(`data-dir ${goQuote(dataDir)} not empty or could not be read`);
  }
  if (walDir === "" || stat(disk, resolve(walDir)) === undefined) return;
  const [part = ""] = relative(data, resolve(walDir)).split(sep);
  if (leftIn(disk, data).has(part)) return;
  throw new OperatingError(`wal-dir ${goQuote(walDir)} exists`);
}

/** Whether the path is missing, or a directory without relevant files. */
export function isEmptyOrAbsent(disk: Disk, path: string): boolean {
  const found = stat(disk, path);
  if (found === undefined) return true;
  try {
    if (!found.isDirectory) return false;
    const left = leftIn(disk, path);
    return disk.list(path).every((name) => left.has(name));
  } catch {
    return false;
  }
}

function stat(disk: Disk, path: string): ReturnType<Disk["stat"]> {
  try {
    return disk.stat(path);
  } catch (cause) {
    throw describeFailure(cause, []);
  }
}

/**
 * Creates the data directory of a new cluster's member from a snapshot. Everything is built beside
 * its target and renamed when it is complete and durable. Rejects with an `OperatingError` on
 * failure, or with a `StoppedError` when aborted; either leaves no files. `build` does the work on
 * the disk.
 */
export async function restoreSnapshot(
  disk: Disk,
  request: RestoreRequest,
  members: readonly InitialMember[],
  hooks: BuildHooks,
  build: typeof buildInWorker = buildInWorker,
): Promise<void> {
  const snapshot = isBucketUrl(request.snapshot) ? request.snapshot : resolve(request.snapshot);
  const [data, wal] = [resolve(request.dataDir), resolve(request.walDir)];
  const spelling: Spelling = [
    [snapshot, request.snapshot],
    [data, request.dataDir],
    ...(request.walDir === "" ? [] : [[wal, request.walDir] as const]),
  ];
  const unfinished: UnfinishedDirectory[] = [];
  try {
    const source = await sourceOf(disk, snapshot, request);
    const target = await UnfinishedDirectory.open(disk, data);
    unfinished.push(target);
    const isInside = wal.startsWith(`${data}/`);
    const log =
      request.walDir === "" || isInside ? undefined : await UnfinishedDirectory.open(disk, wal);
    if (log !== undefined) unfinished.push(log);
    const inside = isInside ? target.path + wal.slice(data.length) : undefined;
    const paths = dataPaths(target.path, log?.path ?? inside);
    const { format, name, token, bumpRevision, storageVersion = "3.7" } = request;
    const job = { kind: "restore", spelling, ...source, storageVersion, paths, format } as const;
    const cluster = { members, name, token, bumpRevision };
    const isHashedConcurrently = format === "etcdx" && !source.skipsHashCheck;
    const { keepsHistory = false, history = { kind: "etcdutl" } } = request;
    const whole = { ...job, ...cluster, keepsHistory, history };
    if (isHashedConcurrently) await buildHashed(disk, build, whole, hooks);
    else await build(whole, hooks);
    hooks.confirm?.();
    place(target, log);
  } catch (cause) {
    if (cause instanceof StoppedError) throw cause;
    throw describeFailure(cause, spelling);
  } finally {
    for (const target of unfinished) await target.close();
  }
}

/**
 * Builds while the hash is being checked. An error of the hash takes precedence: for a corrupt file
 * it is the better message.
 */
async function buildHashed(
  disk: Disk,
  build: typeof buildInWorker,
  job: Extract<BuildJob, { readonly kind: "restore" }>,
  hooks: BuildHooks,
): Promise<void> {
  const stop = new AbortController();
  const signal = AbortSignal.any([hooks.signal, stop.signal]);
  const notes: RestoreNote[] = [];
  const building = {
    report: hooks.report,
    note: (note: RestoreNote) => notes.push(note),
    signal,
  };
  const built = build({ ...job, skipsHashCheck: true }, building);
  const checked = checkHash(disk, job.snapshot, signal);
  checked.catch(() => stop.abort());
  const [ofBuilding, ofChecking] = await Promise.allSettled([built, checked]);
  for (const outcome of [ofChecking, ofBuilding]) {
    if (outcome.status === "rejected") throw outcome.reason;
  }
  for (const note of notes) hooks.note(note);
}

/** What kind of source a request names. A missing or unreadable file fails before anything is created. */
async function sourceOf(disk: Disk, snapshot: string, request: RestoreRequest) {
  const { plan, archive, identities = [], skipsHashCheck } = request;
  const plain = { snapshot, isStore: false, plan, skipsHashCheck };
  if (plan !== undefined) return plain;
  // The build checks the hash of the snapshot that it has chosen or decrypted.
  const converted = { ...plain, skipsHashCheck: true };
  if (archive !== undefined) return { ...converted, archive: { ...archive, identities } };
  const copied = { ...converted, decryption: { identities, checksHash: !skipsHashCheck } };
  if (isBucketUrl(snapshot)) return copied;
  const store = storeAt(disk, snapshot);
  if (store !== undefined) {
    await refuseUsed(store);
    if (!skipsHashCheck) throw new OperatingError(MISSING_HASH);
    return { ...plain, snapshot: store, isStore: true };
  }
  refuseReplacedDatabase(disk, snapshot, request.snapshot);
  if (request.identities !== undefined && needsCopy(disk, snapshot)) return copied;
  using file = disk.open(snapshot, "read");
  rejectEncoded(file, request.snapshot);
  return isEncryptedFile(file) ? copied : plain;
}

/** Procedures for etcd name `member/snap/db`, which a member of etcdx does not have. */
function refuseReplacedDatabase(disk: Disk, path: string, asGiven: string): void {
  const { goDatabase, store, snap } = dataPaths(join(path, "../../.."), undefined);
  if (path !== goDatabase || disk.stat(path) !== undefined || !disk.stat(store)) return;
  const instead = join(dirname(asGiven), relative(snap, store));
  throw new OperatingError(
    `open ${asGiven}: no such file or directory; this member's store is ${instead}: stop the ` +
      "member, and restore that with --skip-hash-check",
  );
}

/** The WAL is renamed first: a data directory without its WAL must never be visible. */
function place(data: UnfinishedDirectory, log: UnfinishedDirectory | undefined): void {
  log?.place();
  try {
    data.place();
  } catch (cause) {
    log?.takeBack();
    throw cause;
  }
}
