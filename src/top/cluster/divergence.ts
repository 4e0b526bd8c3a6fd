// SPDX-License-Identifier: Apache-2.0

import {
  type HashKVResponse,
  MaintenanceService,
  type StatusResponse,
} from "../../api/gen/etcdserverpb.ts";
import { callOptions, type MemberAccess } from "../access.ts";

/** Hashing reads all of a store, so larger ones are only compared by their revisions. */
export const HASHED_BYTES_MAX: number = 256 * 1024 * 1024;

interface Reading {
  readonly name: string;
  readonly status: StatusResponse;
  /** Whether it applied nothing meanwhile: etcd reads index and revision at different times. */
  readonly isIdle: boolean;
  readonly hash: HashKVResponse | undefined;
}

/**
 * The members whose data provably differs from that of at least half of the members that respond.
 * A member that lags, or that refuses to compute a hash for this user, is not among them.
 */
export async function divergedMembers(members: readonly MemberAccess[]): Promise<string[]> {
  if (members.length < 2) return [];
  const statuses = () =>
    Promise.all(
      members.map(({ call }) => call(MaintenanceService.status, {}, callOptions()).catch(unknown)),
    );
  const before = await statuses();
  const known = before.filter((status) => status !== undefined);
  const revision = Math.min(...known.map(revisionOf));
  const isSmall =
    known.length > 1 && known.every(({ dbSizeInUse }) => dbSizeInUse <= HASHED_BYTES_MAX);
  const hashes = await Promise.all(
    members.map(({ call }) =>
      isSmall
        ? call(MaintenanceService.hashKV, { revision }, callOptions()).catch(unknown)
        : undefined,
    ),
  );
  const after = await statuses();
  const readings = members.flatMap(({ name }, at): Reading[] => {
    const [first, status] = [before[at], after[at]];
    if (first === undefined || status === undefined) return [];
    const isIdle =
      first.raftIndex === status.raftAppliedIndex &&
      status.raftIndex === first.raftAppliedIndex &&
      revisionOf(first) === revisionOf(status);
    return [{ name, status, isIdle, hash: hashes[at] }];
  });
  return readings
    .filter((one) => 2 * readings.filter((other) => differ(one, other)).length >= readings.length)
    .map(({ name }) => name);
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
  if (one.hash === undefined || other.hash === undefined) return false;
  // Releases differ in which rows of a compacted revision they hash.
  const areComparable =
    one.hash.compactRevision === other.hash.compactRevision &&
    one.status.version === other.status.version;
  return areComparable && one.hash.hash !== other.hash.hash;
}

function revisionOf({ header }: StatusResponse): number {
  return header?.revision ?? 0;
}

function unknown(): undefined {
  return undefined;
}
