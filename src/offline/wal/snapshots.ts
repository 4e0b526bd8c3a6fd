// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import type { Snapshot } from "../../core/raft/index.ts";
import {
  decodeMembershipV2,
  SnapError,
  type SnapshotMembership,
  Snapshotter,
} from "../../core/snap/index.ts";
import { diskCause, diskRemedy } from "../disk-problem.ts";
import { Findings, REMEDY_RESTORE } from "../finding.ts";
import type { WalSurvey } from "./survey.ts";

/** A valid `.snap` file that is confirmed by the WAL. */
export interface KnownSnapshot {
  readonly path: string;
  readonly index: number;
  readonly term: number;
  /** Undefined in a snapshot from etcd 3.8, which sends none. */
  readonly membership: SnapshotMembership | undefined;
}

/**
 * Compares the `.snap` files with their records in the WAL; returns the newest valid one. Errors go
 * into `findings`.
 */
export function checkSnapFiles(
  disk: Disk,
  directory: string,
  survey: WalSurvey,
  findings: Findings,
): KnownSnapshot | undefined {
  const names = listSnapFiles(disk, directory, findings);
  const known: KnownSnapshot[] = [];
  for (const name of names) {
    const path = join(directory, name);
    const snapshot = readSnap(disk, directory, name, findings);
    if (snapshot === undefined || !vouchedFor(path, snapshot, survey, findings)) continue;
    const membership = readMembership(path, snapshot, findings);
    if (membership === undefined && snapshot.data.length > 0) continue;
    const { index, term } = snapshot.metadata;
    known.push({ path, index, term, membership });
  }
  checkNewest(directory, known, survey, findings);
  return known[0];
}

/** The valid `.snap` files, whether the WAL knows them or not. */
export function readableSnaps(
  disk: Disk,
  directory: string,
): readonly { readonly path: string; readonly index: number }[] {
  const aside = new Findings();
  return listSnapFiles(disk, directory, aside).flatMap((name) => {
    const snapshot = readSnap(disk, directory, name, aside);
    if (snapshot === undefined) return [];
    return { path: join(directory, name), index: snapshot.metadata.index };
  });
}

function listSnapFiles(disk: Disk, directory: string, findings: Findings): readonly string[] {
  try {
    return new Snapshotter(disk, directory).list();
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    findings.error(directory, `cannot read it: ${diskCause(error)}`, diskRemedy(error));
    return [];
  }
}

const REMEDY_SNAP =
  "the member renames it to .broken when it starts, and uses the previous one; to start Go " +
  "etcd, restore the file from a copy";

function readSnap(
  disk: Disk,
  directory: string,
  name: string,
  findings: Findings,
): Snapshot | undefined {
  const path = join(directory, name);
  try {
    return new Snapshotter(disk, directory).read(name);
  } catch (error) {
    if (error instanceof SnapError) {
      findings.error(path, error.message.slice(`snap: ${path}: `.length), REMEDY_SNAP);
      return undefined;
    }
    if (!(error instanceof DiskError)) throw error;
    findings.error(path, `cannot read it: ${diskCause(error)}`, diskRemedy(error));
    return undefined;
  }
}

function vouchedFor(
  path: string,
  { metadata: { index, term } }: Snapshot,
  survey: WalSurvey,
  findings: Findings,
): boolean {
  const { lastIndex, snapshots, hardState, firstIndex } = survey.log;
  const record = snapshots.find((found) => found.index === index);
  if (record?.term === term) {
    if (index <= hardState.commit || !survey.isWhole) return true;
    const problem = `it is recorded in the WAL, but only ${hardState.commit} entries are committed`;
    findings.warning(path, problem, "the member uses the previous snapshot when it starts");
    return false;
  }
  if (record !== undefined) {
    const problem = `it has term ${term}, but term ${record.term} in the WAL`;
    findings.error(path, problem, REMEDY_RESTORE);
    return false;
  }
  if (!survey.isWhole || index < (firstIndex ?? 0)) return false;
  if (index > lastIndex) {
    const problem = `it is newer than the WAL, which ends at entry ${lastIndex}`;
    const remedy = `the end of the WAL is lost, or the WAL is from another copy: ${REMEDY_RESTORE}`;
    findings.error(path, problem, remedy);
  } else {
    const problem = "it is not recorded in the WAL";
    findings.warning(path, problem, "the member ignores it when it starts");
  }
  return false;
}

function readMembership(
  path: string,
  { data }: Snapshot,
  findings: Findings,
): SnapshotMembership | undefined {
  try {
    return data.length === 0 ? undefined : decodeMembershipV2(data);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    findings.error(path, `its membership is invalid (${error.message})`, REMEDY_SNAP);
    return undefined;
  }
}

/** etcd needs the newest snapshot that the WAL confirms in order to start. */
function checkNewest(
  directory: string,
  known: readonly KnownSnapshot[],
  survey: WalSurvey,
  findings: Findings,
): void {
  const { snapshots, hardState } = survey.log;
  const newest = snapshots.findLast(({ index }) => index <= hardState.commit);
  if (newest === undefined || newest.index === 0 || known[0]?.index === newest.index) return;
  const problem =
    `the .snap file of the latest snapshot in the WAL, at entry ${newest.index} and term ` +
    `${newest.term}, is missing or unreadable`;
  if (known.length > 0) {
    findings.warning(directory, problem, `Go etcd starts from the one at entry ${known[0]?.index}`);
    return;
  }
  const remedy = `etcdx starts without it, but Go etcd 3.4 to 3.7 does not: ${REMEDY_RESTORE}`;
  findings.error(directory, problem, remedy);
}
