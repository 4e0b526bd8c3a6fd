// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { META_KEYS } from "../../api/storage-schema.ts";
import type { Disk, DiskFile } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { readSmallFile } from "../../base/small-file.ts";
import {
  CorruptionError,
  ETCD_TABLES,
  type SalvageReader,
  storedState,
  unlessUnreadable,
} from "../../core/backend/index.ts";
import { compareEnds, type EntryId, endOf } from "../../core/startup/index.ts";
import { type LogRun, readRuns } from "../../core/wal/index.ts";
import { checkDerivedTables } from "../../member/conversion/index.ts";
import {
  branchPointPath,
  dataPaths,
  type MemberFiles,
  OUTVOTED_TEXT,
  readBranchPoint,
  readMemberFiles,
} from "../../member/index.ts";
import { bigEndian } from "../check/check-position.ts";
import {
  isOwnStore,
  type StoreRows,
  storeFileIn,
  withSalvageReader,
  withStoreFile,
} from "../check/check-store.ts";
import { attempt } from "../disk-problem.ts";
import { Findings } from "../finding.ts";
import { memberPaths, refuseRunning, segmentsIn } from "../wal/member-paths.ts";
import { surveyWal } from "../wal/survey.ts";
import type { WalLocation } from "../wal/verify.ts";

/** A store of etcdx, or database of etcd, with its last applied entry. */
export interface FoundStore extends EntryId {
  readonly path: string;
  /** Whether it has pages that cannot be read, so that it has to be salvaged. */
  readonly isCorrupt: boolean;
  /** Whether only a salvage on request may use it: the corrupt pages are not all of derived tables. */
  readonly needsSalvage: boolean;
  /** Set if its rows disagree with its index, or with those of a majority; a recovery uses the rows. */
  readonly mismatch: string | undefined;
  /** False if the store has lost its position in the Raft log; `index` is 0 then. */
  readonly hasPosition: boolean;
  readonly memberRows: readonly (readonly [Uint8Array, Uint8Array])[];
}

/** What the directory of a stopped member still has. */
export interface Remains {
  /** The directory as given. */
  readonly dataDir: string;
  /** The member's store, and those that it has received from a leader and not used yet. */
  readonly stores: readonly FoundStore[];
  readonly runs: readonly LogRun[];
  /** The most up-to-date entry in its stores and runs; undefined if it has none. */
  readonly last: EntryId | undefined;
  /** The last entry that the member has acknowledged; undefined if its files do not prove that. */
  readonly end: EntryId | undefined;
  /** From the WAL; undefined without one. */
  readonly identity: { readonly member: bigint; readonly cluster: bigint } | undefined;
  /** The fingerprint of the state with which its cluster began, if the member has seen that. */
  readonly initialFingerprint: string | undefined;
  /** The ID of its timeline, or how its log began; see `member/history` in ADR 48. */
  readonly timelineId: string | undefined;
  /** Whether its timeline began with a fork, of which only members with backups learn. */
  readonly isForked: boolean;
  /** What is corrupt or missing. */
  readonly problems: readonly string[];
}

/**
 * Reads the WAL and the stores of a stopped member; changes nothing. Corruption is part of the result.
 * Throws an `OperatingError` if there is no such directory, or a process is using it.
 */
export async function inspectDataDir({ disk, dataDir, walDir }: WalLocation): Promise<Remains> {
  const paths = dataPaths(dataDir, walDir === "" ? undefined : walDir);
  const places = memberPaths(disk, dataDir, walDir);
  if (attempt(() => disk.stat(paths.member))?.isDirectory !== true) {
    const text = `${dataDir} is not a data directory: there is no directory member in it`;
    throw new OperatingError(`${text}; name the data directories of members`);
  }
  const findings = new Findings();
  const segments = listed(findings, places.wal, () => segmentsIn(disk, places.wal));
  await refuseRunning(places, segments);
  const survey = segments.length > 0 ? surveyWal(disk, places.wal, segments, findings) : undefined;
  const { runs, hasEnd } = survey ? readRuns(disk, paths.wal) : { runs: [], hasEnd: false };
  const files = readMemberFiles(disk, paths, { isLenient: true });
  const stores = await storesIn(disk, paths.snap, files, findings);
  const last = runs.at(-1);
  const hasForgotten =
    files.lostEntries !== undefined || stores.some(({ index }) => index > (last?.last ?? 0));
  return {
    dataDir,
    stores,
    runs,
    last: [...stores, ...runs.map(endOf)].sort(compareEnds).at(-1),
    end: hasEnd && !hasForgotten && last !== undefined ? endOf(last) : undefined,
    identity: survey?.log.metadata,
    initialFingerprint: files.fingerprint?.initialFingerprint,
    timelineId: matchIn(disk, join(paths.member, "history"), /^([\w.]+)$/),
    isForked:
      unlessUnreadable(() => readBranchPoint(disk, branchPointPath(paths)))?.cause === "forked",
    problems: findings.list
      .filter(({ severity }) => severity === "error")
      .map(({ file, problem }) => `${file}: ${problem}`),
  };
}

/** The pattern's group in a file of one line; undefined if the file is missing or corrupt. */
function matchIn(disk: Disk, path: string, pattern: RegExp): string | undefined {
  const line = unlessUnreadable(() => disk.stat(path) && readSmallFile(disk, path));
  return pattern.exec(line?.trim() ?? "")?.[1];
}

async function storesIn(
  disk: Disk,
  snap: string,
  { corruption }: MemberFiles,
  findings: Findings,
): Promise<FoundStore[]> {
  const own = attempt(() => storeFileIn(disk, snap));
  if (own === undefined) findings.error(snap, "the store is missing", "");
  const received = (attempt(() => disk.list(snap)) ?? []).flatMap((name) => {
    if (name.endsWith(".snap.db")) return join(snap, name);
    return name.startsWith("store.received-") ? join(snap, name, "data.mdb") : [];
  });
  const isOutvoted = corruption?.kind === "contradicted";
  const stores: FoundStore[] = [];
  for (const path of own === undefined ? received : [own, ...received]) {
    const count = stores.length;
    await withStoreFile(disk, path, findings, "all-pages", async (store) => {
      const file = store.lmdb?.file;
      const isSuspect = file !== undefined && (corruption !== undefined || isUnproven(file));
      if (isSuspect && withSalvageReader(disk, path, hasGaps) === true)
        return findings.error(path, "a row cannot be decoded", "");
      const outvoted = isOutvoted && path === own ? `its keys ${OUTVOTED_TEXT}` : undefined;
      const mismatch = (isSuspect ? mismatchIn(file) : undefined) ?? outvoted;
      if (mismatch !== undefined) findings.error(path, mismatch, "");
      stores.push({ ...positionOf(store), isCorrupt: false, needsSalvage: false, mismatch });
    });
    if (stores.length === count && isOwnStore(path)) stores.push(...corruptStore(disk, path));
  }
  return stores;
}

function positionOf({ path, get, each }: Pick<StoreRows, "path" | "get" | "each">) {
  const memberRows: [Uint8Array, Uint8Array][] = [];
  each("members", (key, value) => {
    memberRows.push([Uint8Array.from(key), Uint8Array.from(value)]);
    return undefined;
  });
  const index = bigEndian(get("meta", META_KEYS.consistentIndex)) ?? 0;
  return {
    path,
    index,
    term: bigEndian(get("meta", META_KEYS.term)) ?? 0,
    hasPosition: true,
    memberRows,
  };
}

/** Whether a store has not passed a scrub with checksums. Only then are its rows examined, which is slow. */
function isUnproven(file: DiskFile): boolean {
  return storedState(file).checksums?.isComplete !== true;
}

function hasGaps(reader: SalvageReader): boolean {
  let gaps = 0;
  for (const table of ETCD_TABLES) reader.each(table, { row: () => {}, gap: () => gaps++ });
  return gaps > 0;
}

function mismatchIn(file: DiskFile): string | undefined {
  try {
    checkDerivedTables(file);
    return undefined;
  } catch (error) {
    if (error instanceof CorruptionError) return error.message;
    throw error;
  }
}

/** None if nothing of it can be read. */
function corruptStore(disk: Disk, path: string): FoundStore[] {
  const found = withSalvageReader(disk, path, (reader) => {
    const position = positionOf({
      path,
      get: (table, key) => reader.get(table, key),
      each: (table, row) => reader.each(table, { row, gap: () => {} }),
    });
    // Without checksums, nothing proves that only derived tables are corrupt.
    const needsSalvage =
      !reader.checksums.isComplete ||
      hasGaps(reader) ||
      reader.correctedPages.length > 0 ||
      !reader.isNewest;
    if (!reader.hasTables && reader.looseLeaves.all.length === 0) return undefined;
    const hasPosition = position.index > 0;
    return { ...position, hasPosition, isCorrupt: true, needsSalvage, mismatch: undefined };
  });
  return found === undefined ? [] : [found];
}

function listed<T>(findings: Findings, path: string, list: () => readonly T[]): readonly T[] {
  try {
    return list();
  } catch (cause) {
    if (!(cause instanceof OperatingError)) throw cause;
    findings.error(path, "there is no readable WAL", "");
    return [];
  }
}
