// SPDX-License-Identifier: Apache-2.0

import { dirname, join } from "node:path";
import type { Disk, DiskFile } from "../../base/contracts/disk.ts";
import { goQuoteBytes } from "../../base/go-quote.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { CorruptionError, type LmdbFile } from "../../core/backend/index.ts";
import { parseDatabaseFileName } from "../../core/snap/index.ts";
import { completeLog } from "../../core/wal/index.ts";
import { checkDerivedTables } from "../../member/conversion/index.ts";
import { choiceText, OUTVOTED_TEXT, readMemberFiles } from "../../member/index.ts";
import { attempt } from "../disk-problem.ts";
import { Findings, REMEDY_RESTORE, remedyFor } from "../finding.ts";
import { MissingRows } from "../salvage/missing-rows.ts";
import { memberPaths, refuseRunning, segmentsIn } from "../wal/member-paths.ts";
import { checkSnapFiles } from "../wal/snapshots.ts";
import { surveyWal, type WalSurvey } from "../wal/survey.ts";
import type { WalLocation } from "../wal/verify.ts";
import { checkKeys, type KeysCheck } from "./check-keys.ts";
import { checkMembers } from "./check-members.ts";
import { checkPosition, type LogSide, type StorePosition } from "./check-position.ts";
import { checkRows } from "./check-rows.ts";
import {
  isOwnStore,
  type StoreRows,
  storeFileIn,
  withSalvageReader,
  withStore,
} from "./check-store.ts";

/** The result of checking a whole data directory. */
export interface DirectoryCheck {
  readonly findings: Findings;
  /** Undefined if the WAL was unreadable. */
  readonly survey: WalSurvey | undefined;
  /** Undefined if there is no readable store. */
  readonly store:
    | { readonly path: string; readonly place: StorePosition; readonly keys: KeysCheck }
    | undefined;
}

/**
 * Checks a data directory: log, `.snap` files, store and membership, each alone and against the
 * others. Changes nothing. Throws an `OperatingError` if there is no data directory, or a process is
 * using it.
 */
export async function checkDirectory(where: WalLocation): Promise<DirectoryCheck> {
  const { disk } = where;
  if (where.dataDir === "") throw new OperatingError("set --data-dir to the data directory");
  const places = memberPaths(disk, where.dataDir, where.walDir);
  const snap = places.snap ?? "";
  const member = places.member ?? "";
  if (attempt(() => disk.stat(member))?.isDirectory !== true) {
    const text = `not a data directory: there is no directory ${member}`;
    throw new OperatingError(`${text}; set --data-dir to the data directory of a member`);
  }
  const findings = new Findings();
  const segments = readable(findings, places.wal, () => segmentsIn(disk, places.wal)) ?? [];
  await refuseRunning(places, segments);
  const survey =
    segments.length === 0 ? undefined : surveyWal(disk, places.wal, segments, findings);
  const newest = survey === undefined ? undefined : checkSnapFiles(disk, snap, survey, findings);
  const received = receivedIn(disk, snap, findings);
  const store = await checkStore(disk, snap, { survey, newest, received }, findings);
  if (
    store !== undefined &&
    readable(findings, member, () => attempt(() => readMemberFiles(disk, { member })))?.corruption
      ?.kind === "contradicted"
  )
    findings.error(store.path, `its keys ${OUTVOTED_TEXT}`, choiceText(dirname(member)));
  return { findings, survey, store };
}

function receivedIn(disk: Disk, snap: string, findings: Findings): ReadonlySet<number> {
  const names = readable(findings, snap, () => attempt(() => disk.list(snap))) ?? [];
  return new Set(names.flatMap((name) => parseDatabaseFileName(name) ?? []));
}

/** A failure becomes a finding: the check continues with the rest. */
function readable<T>(findings: Findings, path: string, action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof OperatingError)) throw error;
    const [problem = "", ...remedy] = error.message.split("; ");
    const isAboutPath = problem.startsWith(`${path} `);
    findings.error(path, isAboutPath ? problem.slice(path.length + 1) : problem, remedy.join("; "));
    return undefined;
  }
}

async function checkStore(
  disk: Disk,
  snap: string,
  side: LogSide,
  findings: Findings,
): Promise<DirectoryCheck["store"]> {
  const { survey, newest } = side;
  let checked: DirectoryCheck["store"];
  const found = await withStore(disk, snap, findings, "all-pages", async (store) => {
    const place = checkPosition(store, side, findings);
    await checkMembers({ store, place, survey, newest }, findings);
    checked = { path: store.path, place, keys: checkContent(store, findings) };
  });
  if (found === "none") tellMissing(disk, snap, survey, findings);
  else tellBoth(disk, snap, findings);
  if (found === "found" && checked === undefined) nameKeys(disk, snap, findings);
  return checked;
}

function checkContent(store: StoreRows, findings: Findings): KeysCheck {
  const before = findings.errors;
  const leases = checkRows(store, findings);
  const keys = checkKeys(store, findings);
  // Invalid rows would be reported a second time.
  if (store.lmdb !== undefined && findings.errors === before)
    checkIndex(store.lmdb, leases, findings);
  return keys;
}

/** The keys whose current rows are on corrupt pages. */
function nameKeys(disk: Disk, snap: string, findings: Findings): void {
  const path = attempt(() => storeFileIn(disk, snap));
  if (path === undefined || !isOwnStore(path)) return;
  const missing = withSalvageReader(disk, path, (reader) => new MissingRows(reader), {
    correctsBits: false,
  });
  if (missing === undefined || missing.gaps.length === 0) return;
  const remedy = "`util recover --salvage` recovers what other copies have, and lists the rest";
  for (const { fields, isIndexed, remnant } of missing.rows) {
    // It is from a loose leaf of the index, and may be outdated.
    if (!isIndexed && remnant === undefined) continue;
    const row = isIndexed ? "the current row" : "probably a row";
    findings.error(path, `a corrupt page has ${row} of key ${goQuoteBytes(fields.key)}`, remedy);
  }
  const isUnknown = missing.hasIndexGaps || missing.losses().revisions.length > 0;
  if (isUnknown) findings.error(path, "corrupt pages may have changes of unknown keys", remedy);
  else if (missing.rows.length === 0)
    findings.warning(path, "the corrupt pages of table key have only overwritten rows", remedy);
}

/** A member whose log reaches back to its beginning rebuilds its store. */
function tellMissing(
  disk: Disk,
  snap: string,
  survey: WalSurvey | undefined,
  findings: Findings,
): void {
  const problem = "the store is missing: there is neither store.lmdb (etcdx) nor db (Go etcd)";
  if (survey?.isWhole !== true || completeLog(disk, survey.directory) === undefined) {
    findings.error(snap, problem, REMEDY_RESTORE);
  } else if (survey.log.snapshots.some(({ index }) => index > 0)) {
    findings.error(
      snap,
      problem,
      `etcdx rebuilds it from the WAL when it starts; for Go etcd, ${REMEDY_RESTORE}`,
    );
  } else findings.warning(snap, problem, "the member rebuilds it from the WAL when it starts");
}

/** A database next to our store was left by an unfinished takeover or a rollback. */
function tellBoth(disk: Disk, snap: string, findings: Findings): void {
  const database = join(snap, "db");
  const has = (path: string): boolean => attempt(() => disk.stat(path)) !== undefined;
  if (!has(join(snap, "store.lmdb", "data.mdb")) || !has(database)) return;
  const remedy = "when it starts, etcdx uses the one that matches the WAL, or refuses to start";
  findings.warning(database, "there is a database of Go etcd next to the store of etcdx", remedy);
}

/** Compares our store's derived tables with its rows, up to the first difference, and with its leases. */
function checkIndex(
  { file, rows }: { readonly file: DiskFile; readonly rows: LmdbFile },
  leases: ReadonlySet<bigint>,
  findings: Findings,
): void {
  try {
    checkDerivedTables(file);
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    findings.error(file.path, error.message, remedyFor(error));
    return;
  }
  let previous: bigint | undefined;
  rows.each("leaseKeys", (key) => {
    const lease = Buffer.from(key).readBigInt64BE();
    if (lease !== previous && !leases.has(lease)) {
      const problem = `keys refer to lease ${BigInt.asUintN(64, lease).toString(16)}, which is missing`;
      findings.error(file.path, problem, REMEDY_RESTORE);
    }
    previous = lease;
    return undefined;
  });
}
