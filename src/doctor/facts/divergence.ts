// SPDX-License-Identifier: Apache-2.0

import {
  type HashKVResponse,
  MaintenanceService,
  type StatusResponse,
} from "../../api/gen/etcdserverpb.ts";
import { failureText } from "../../client/failure-text.ts";
import type { MemberAccess } from "./member-state.ts";

const STATUS_MS = 10_000;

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

export interface Reading {
  readonly name: string;
  readonly status: StatusResponse;
  /** Whether it applied nothing meanwhile: etcd reads index and revision at different times. */
  readonly isIdle: boolean;
  /** Its `hashRevision` is set for etcd 3.5 too, which does not report it. */
  readonly hash: HashKVResponse | undefined;
}

export async function compareMembers(
  members: readonly MemberAccess[],
  limits: HashLimits,
): Promise<Comparison> {
  if (members.length < 2) return { diverged: [], problem: "fewer than two members respond" };
  const { readings, problems } = await readHashes(members, limits);
  if (
    problems.size === 0 &&
    readings.some((one) => readings.some((other) => !areComparable(one, other)))
  )
    problems.add("the members differ in version or last compaction, so their hashes do too");
  const diverged = readings
    .filter((one) => 2 * readings.filter((other) => differ(one, other)).length >= readings.length)
    .map(({ name }) => name);
  return { diverged, problem: [...problems].join("; ") };
}

/**
 * Asks all members for their hash of one revision. A member without a status has no reading.
 * @param chooseRevision gets the members' current revisions; 0 asks each for its latest
 */
export async function readHashes(
  members: readonly MemberAccess[],
  limits: HashLimits,
  chooseRevision = (current: readonly number[]): number => Math.min(...current),
): Promise<{ readonly readings: Reading[]; readonly problems: Set<string> }> {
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
  const revision = chooseRevision(known.map(revisionOf));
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
  const readings = members.flatMap(({ name }, at): Reading[] => {
    const [first, status] = [before[at], after[at]];
    if (first === undefined || status === undefined) return [];
    const isIdle = isIdleBetween(first, status);
    const response = hashes[at];
    const hashRevision = revision || (response?.header?.revision ?? 0);
    return [{ name, status, isIdle, hash: response && { ...response, hashRevision } }];
  });
  return { readings, problems };
}

/** Whether a member has applied nothing between two responses. */
export function isIdleBetween(first: StatusResponse, second: StatusResponse): boolean {
  return (
    first.raftIndex === second.raftAppliedIndex &&
    second.raftIndex === first.raftAppliedIndex &&
    revisionOf(first) === revisionOf(second)
  );
}

/** Whether both hashes cover the same revisions. */
export function isSameRange({ hash }: Reading, { hash: other }: Reading): boolean {
  if (hash === undefined || other === undefined) return false;
  return hash.compactRevision === other.compactRevision && hash.hashRevision === other.hashRevision;
}

/** Releases differ in which rows of a compacted revision they hash. */
function areComparable(one: Reading, other: Reading): boolean {
  const isCompacted = (one.hash?.compactRevision ?? 0) > 0;
  return isSameRange(one, other) && (!isCompacted || one.status.version === other.status.version);
}

function hashesDiffer(one: Reading, other: Reading): boolean {
  return areComparable(one, other) && one.hash?.hash !== other.hash?.hash;
}

/** Whether the data of two members is proven to differ. */
export function differ(one: Reading, other: Reading): boolean {
  const isLevel = one.status.raftAppliedIndex === other.status.raftAppliedIndex;
  if (
    one.isIdle &&
    other.isIdle &&
    isLevel &&
    revisionOf(one.status) !== revisionOf(other.status)
  ) {
    return true;
  }
  return hashesDiffer(one, other);
}

function revisionOf({ header }: StatusResponse): number {
  return header?.revision ?? 0;
}
