// SPDX-License-Identifier: Apache-2.0

import {
  type HashKVResponse,
  MaintenanceService,
  type StatusResponse,
} from "../api/gen/etcdserverpb.ts";
import { REVISIONS_AHEAD } from "../base/revision-key.ts";
import { failureText } from "../client/failure-text.ts";
import { hasLegacyHash, type MetricFacts } from "../core/diagnosis/index.ts";
import type { MemberAccess } from "./member-state.ts";

const STATUS_MS = 10_000;
const UPGRADE_TEXT =
  "the hashes differ, which is normal after revision bumps while some members run etcdx 0.9.0 or earlier: compare them after the upgrade";

type Program = Pick<MetricFacts, "isEtcdx" | "release">;

export interface ComparedMember extends MemberAccess {
  /** Reads the member's metrics, since its status has only the version of etcd. */
  readonly program: () => Promise<Program | undefined>;
}

/** Hashing reads all of a store. Stores above `bytesMax` are only compared by their revisions. */
export interface HashLimits {
  readonly bytesMax: number;
  readonly waitMs: number;
}

export interface Comparison {
  /** The members whose data provably differs from that of at least half of those that respond. */
  readonly diverged: readonly string[];
  /** Why not all members were compared by hash; empty if they were. */
  readonly problem: string;
}

interface Reading {
  readonly name: string;
  readonly status: StatusResponse;
  /** Whether it applied nothing meanwhile: etcd reads index and revision at different times. */
  readonly isIdle: boolean;
  readonly hash: HashKVResponse | undefined;
  /** Read only if the hashes differ. */
  readonly program: Program | undefined;
}

export async function compareMembers(
  members: readonly ComparedMember[],
  limits: HashLimits,
): Promise<Comparison> {
  if (members.length < 2) return { diverged: [], problem: "fewer than two members respond" };
  const problems = new Set<string>();
  const failureOf = (name: string) => (error: unknown) =>
    void problems.add(`no hash from ${name}: ${failureText(error)}`);
  const statuses = () =>
    Promise.all(
      members.map(({ name, call }) =>
        call(MaintenanceService.status, {}, { deadlineMs: Date.now() + STATUS_MS }).catch(
          failureOf(name),
        ),
      ),
    );
  const before = await statuses();
  const known = before.filter((status) => status !== undefined);
  const revision = Math.min(...known.map(revisionOf));
  const isSmall = known.every(({ dbSizeInUse }) => dbSizeInUse <= limits.bytesMax);
  if (!isSmall) problems.add("the stores are too large");
  const options = { deadlineMs: Date.now() + limits.waitMs };
  const hashes = await Promise.all(
    members.map(({ name, call }, at) =>
      isSmall && before[at]
        ? call(MaintenanceService.hashKV, { revision }, options).catch(failureOf(name))
        : undefined,
    ),
  );
  const after = await statuses();
  const areEqual = new Set(hashes.flatMap((response) => response?.hash ?? [])).size <= 1;
  const programs = areEqual ? [] : await Promise.all(members.map(({ program }) => program()));
  const readings = members.flatMap(({ name }, at): Reading[] => {
    const [first, status] = [before[at], after[at]];
    if (first === undefined || status === undefined) return [];
    const isIdle = isIdleBetween(first, status);
    return [{ name, status, isIdle, hash: hashes[at], program: programs[at] }];
  });
  if (
    problems.size === 0 &&
    readings.some((one) => readings.some((other) => !areComparable(one, other)))
  )
    problems.add("the members differ in version or last compaction, so their hashes do too");
  if (readings.some((one) => readings.some((other) => mayDifferByRelease(one, other))))
    problems.add(UPGRADE_TEXT);
  const diverged = readings
    .filter((one) => {
      const compared = readings.filter((other) => !mayDifferByRelease(one, other));
      const inAnyWay = readings.filter((other) => differ(one, other));
      const inHash = compared.filter((other) => hashesDiffer(one, other));
      return 2 * inAnyWay.length >= readings.length || 2 * inHash.length >= compared.length;
    })
    .map(({ name }) => name);
  return { diverged, problem: [...problems].join("; ") };
}

/** Whether a member has applied nothing between two responses. */
export function isIdleBetween(first: StatusResponse, second: StatusResponse): boolean {
  return (
    first.raftIndex === second.raftAppliedIndex &&
    second.raftIndex === first.raftAppliedIndex &&
    revisionOf(first) === revisionOf(second)
  );
}

/** Releases differ in which rows of a compacted revision they hash. */
function areComparable({ hash, status }: Reading, other: Reading): boolean {
  const isSameRange = hash !== undefined && hash.compactRevision === other.hash?.compactRevision;
  return isSameRange && status.version === other.status.version;
}

/** After a compaction, etcdx 0.9.0 and later releases hash the rows of revision bumps differently. */
function mayDifferByRelease(one: Reading, other: Reading): boolean {
  if (!one.program?.isEtcdx || !other.program?.isEtcdx || !hashesDiffer(one, other)) return false;
  const isCompacted = one.hash?.compactRevision !== -1;
  const mayBeBumped = revisionOf(one.status) >= REVISIONS_AHEAD;
  return isCompacted && mayBeBumped && hasLegacyHash(one.program) !== hasLegacyHash(other.program);
}

function hashesDiffer(one: Reading, other: Reading): boolean {
  return areComparable(one, other) && one.hash?.hash !== other.hash?.hash;
}

function differ(one: Reading, other: Reading): boolean {
  const isLevel = one.status.raftAppliedIndex === other.status.raftAppliedIndex;
  if (
    one.isIdle &&
    other.isIdle &&
    isLevel &&
    revisionOf(one.status) !== revisionOf(other.status)
  ) {
    return true;
  }
  return hashesDiffer(one, other) && !mayDifferByRelease(one, other);
}

function revisionOf({ header }: StatusResponse): number {
  return header?.revision ?? 0;
}
