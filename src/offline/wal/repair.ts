// SPDX-License-Identifier: Apache-2.0

import { META_KEYS } from "../../api/storage-schema.ts";
import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import { errorText } from "../../base/error-text.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { cutTornTail, type SegmentName } from "../../core/wal/index.ts";
import { lockMemberDirectory } from "../../platform/data-directory-lock.ts";
import { LockHeldError } from "../../platform/file-lock.ts";
import { bigEndian } from "../check/check-position.ts";
import { withStore } from "../check/check-store.ts";
import { attempt } from "../disk-problem.ts";
import { Findings, REMEDY_RESCUE, REMEDY_RESTORE } from "../finding.ts";
import { type MemberPaths, memberPaths, refuseRunning, segmentsIn } from "./member-paths.ts";
import { readableSnaps } from "./snapshots.ts";
import { surveyWal, type TornTail, type WalSurvey } from "./survey.ts";
import type { WalLocation } from "./verify.ts";

/** The result of a repair, or of a dry run. */
export type WalRepairOutcome =
  | { readonly kind: "clean" }
  /** `isDone` is false after a dry run, which changes nothing. */
  | {
      readonly kind: "torn";
      readonly torn: TornTail;
      readonly backup: string;
      readonly isDone: boolean;
    }
  /** There is irreparable corruption; nothing was changed. */
  | { readonly kind: "refused"; readonly findings: Findings };

/**
 * Looks for a torn tail and, with `apply`, cuts it off; a copy of the file is kept beside it.
 * Throws an `OperatingError` if there is no WAL, a process is using it, or the disk fails.
 */
export async function repairWal(place: WalLocation, apply: boolean): Promise<WalRepairOutcome> {
  const { disk } = place;
  const places = memberPaths(disk, place.dataDir, place.walDir);
  const segments = segmentsIn(disk, places.wal);
  if (!apply) {
    await refuseRunning(places, segments);
    return survey(disk, places, segments, false);
  }
  const lock = await acquire(places);
  try {
    return await survey(disk, places, segments, true);
  } finally {
    await lock.release();
  }
}

async function acquire({ member, wal }: MemberPaths) {
  if (member === undefined) {
    throw new OperatingError(
      `cannot determine whether a process is using ${wal}; also set --data-dir to the data ` +
        "directory it belongs to",
    );
  }
  try {
    return await lockMemberDirectory({ memberDirectory: member, walDirectory: wal });
  } catch (cause) {
    if (cause instanceof LockHeldError) throw new OperatingError(cause.message, { cause });
    const source = cause instanceof DiskError ? cause.cause : cause;
    const reason = errorText(source);
    throw new OperatingError(
      `cannot lock ${member} (${reason}); make it writable for this user, or run this ` +
        "command as its owner",
      { cause },
    );
  }
}

async function survey(
  disk: Disk,
  { wal, snap }: MemberPaths,
  segments: readonly SegmentName[],
  apply: boolean,
): Promise<WalRepairOutcome> {
  const findings = new Findings();
  const found = surveyWal(disk, wal, segments, findings);
  const { torn } = found;
  if (snap !== undefined && found.isWhole) await checkCommitted(disk, snap, found, findings);
  if (findings.errors > 0) return { kind: "refused", findings };
  if (torn === undefined) return { kind: "clean" };
  const { file: path, offset, problem } = torn;
  const backup = `${path}.broken`;
  if (apply) attempt(() => cutTornTail(disk, wal, { path, offset, problem }));
  return { kind: "torn", torn, backup, isDone: apply };
}

/**
 * Everything in a snapshot or the store was committed: a WAL that lacks it was not torn by a crash,
 * and no member can start with it.
 */
async function checkCommitted(
  disk: Disk,
  snap: string,
  { directory, log: { lastIndex }, torn }: WalSurvey,
  findings: Findings,
): Promise<void> {
  const { file, offset, record } = torn ?? { file: directory };
  const tell = (index: number, path: string, remedy = REMEDY_RESTORE): void => {
    if (index <= lastIndex) return;
    const problem =
      `the WAL ends at entry ${lastIndex}, but ${path} has applied entry ${index}: the ` +
      "missing entries were committed";
    findings.add({ severity: "error", file, offset, record, problem, remedy });
  };
  // A start does not need such a file: without a torn tail it works.
  if (torn !== undefined)
    for (const { path, index } of readableSnaps(disk, snap)) tell(index, path);
  // Other errors there do not concern the WAL.
  await withStore(disk, snap, new Findings(), "as-needed", async (store) => {
    const row = store.get("meta", META_KEYS.consistentIndex);
    tell(bigEndian(row) ?? 0, store.path, REMEDY_RESCUE);
  });
}
