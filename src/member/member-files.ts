// SPDX-License-Identifier: Apache-2.0
//
// The small files in `member/` that say what earlier runs have found, begun or done. This is their only
// reader and their only writer.
//
// The formats are frozen, since a rollback hands these files to an earlier release. Some are English
// sentences, which those releases print and search. They stand here, apart from the messages for users,
// so that rewording a message cannot change what a file means.
//
// | File              | Format                                                                  |
// |-------------------|-------------------------------------------------------------------------|
// | `lost-entries`    | a message                                                               |
// | `diverged`        | a message                                                               |
// | `outdated`        | a message                                                               |
// | `discarded`       | its existence, so that any user can write it                            |
// | `uncompared`      | `DISPUTED`, or another sentence                                         |
// | `rejoining`       | the sentence of `rejoinSentence`                                        |
// | `corrupt`         | a message; it contains `CONTRADICTED` only for a contradicted store     |
// | `forced`          | its existence                                                           |
// | `unconfirmed`     | its existence                                                           |
// | `running`         | its length, so that it needs no space on a full disk                    |
// | `rejoined`        | a member ID on each line                                                |
// | `origin`          | one line: the cluster ID, the member ID, and the fingerprint or `-`     |
// | `last-corruption` | a `CorruptionRecord` as JSON                                            |
// | `restored`        | `RestoredData` as JSON                                                  |

import { join } from "node:path";
import { type Disk, DiskError } from "../base/contracts/disk.ts";
import { FILE_MODE } from "../base/file-modes.ts";
import { readSmallFile, writeSmallFile } from "../base/small-file.ts";
import {
  REJOINS_PER_DAY_MAX,
  type RestoredData,
  type StartMarkers,
} from "../core/startup/index.ts";
import type { DataPaths } from "./data-paths.ts";
import type { Identity } from "./identity.ts";
import { decodeRestoredData, encodeRestored } from "./restored-file.ts";

export interface MemberFiles extends StartMarkers {
  /** What a run has found in the store. */
  readonly corruption: CorruptionMarker | undefined;
  /** Whether the operator has agreed to replace a contradicted or diverged member's data. */
  readonly isDiscarded: boolean;
  /** Why the hash of all keys has yet to be compared with those of the other members. */
  readonly uncompared: "takenOver" | "disputed" | undefined;
  /** Whether the last start had `--force-new-cluster`. */
  readonly wasForced: boolean;
  /** Whether it has bootstrapped without `--rejoin`, and no peer has confirmed since that it had never run. */
  readonly isUnconfirmed: boolean;
  /** The runs that have ended without a stop since the store was created, checked or closed. */
  readonly crashes: number;
  /** The IDs that its latest rejoins gave this member, the oldest first. An ID includes its time. */
  readonly rejoinedIds: readonly bigint[];
  readonly fingerprint: FingerprintFile | undefined;
  /** Of a restore of several members. It stays after the first start, for members that are restored later. */
  readonly restored: RestoredData | undefined;
  /** Outlasts the repair, since a member may stop for corruption before a scrape can see that. */
  readonly lastCorruption: CorruptionRecord | undefined;
}

export interface CorruptionMarker {
  /** A check of the pages can refute `damaged`, but not `contradicted`: a majority has other keys. */
  readonly kind: "damaged" | "contradicted";
  /** For users. */
  readonly report: string;
}

/** It also names the cluster of a store whose WAL is gone. */
export interface FingerprintFile {
  readonly identity: Identity;
  /** The fingerprint of the state with which the cluster began, if this member has seen that. */
  readonly initialFingerprint: string | undefined;
}

export interface CorruptionRecord {
  /** Unix time of the finding. */
  readonly timeMs: number;
  readonly file: string;
  readonly problem: string;
}

export type MemberFile =
  | "lost-entries"
  | "diverged"
  | "outdated"
  | "discarded"
  | "uncompared"
  | "rejoining"
  | "corrupt"
  | "forced"
  | "unconfirmed"
  | "running"
  | "rejoined"
  | "origin"
  | "restored"
  | "last-corruption";

type Place = Pick<DataPaths, "member">;

const CONTRADICTED = "differ from those of a majority of the members";
const CONTRADICTED_LINE = `its keys ${CONTRADICTED}\n`;
const DISPUTED = "another member has other keys, and no majority has decided\n";
const REJOIN_SENTENCE = /^this member was about to rejoin cluster ([0-9a-f]+) /;
const FINGERPRINT_LINE = /^([0-9a-f]+) ([0-9a-f]+) (?:([0-9a-f.]+)|-)\n$/;

const rejoinSentence = (clusterId: bigint): string =>
  `this member was about to rejoin cluster ${clusterId.toString(16)} under a new ID: start it with --rejoin\n`;

export function memberFilePath({ member }: Place, name: MemberFile): string {
  return join(member, name);
}

/**
 * Throws a `DiskError` for a file that cannot be read, except for `last-corruption`, on which no decision rests.
 * @param isLenient whether such a file counts as empty instead, for callers that expect a failing disk
 */
export function readMemberFiles(disk: Disk, place: Place, { isLenient = false } = {}): MemberFiles {
  const access = <T>(name: MemberFile, use: (path: string) => T, unreadable: T): T => {
    try {
      return use(memberFilePath(place, name));
    } catch (error) {
      if (error instanceof DiskError && (isLenient || name === "last-corruption"))
        return unreadable;
      throw error;
    }
  };
  const stat = (name: MemberFile) => access(name, (path) => disk.stat(path), undefined);
  const read = (name: MemberFile) =>
    access(name, (path) => disk.stat(path) && readSmallFile(disk, path), "");
  const uncompared = read("uncompared");
  return {
    lostEntries: read("lost-entries")?.trim(),
    diverged: read("diverged")?.trim(),
    outdated: read("outdated")?.trim(),
    isDiscarded: stat("discarded") !== undefined,
    uncompared:
      uncompared === undefined ? undefined : uncompared === DISPUTED ? "disputed" : "takenOver",
    rejoining: decodeRejoining(read("rejoining")),
    corruption: decodeCorruption(read("corrupt")),
    wasForced: stat("forced") !== undefined,
    isUnconfirmed: stat("unconfirmed") !== undefined,
    crashes: (stat("running")?.size ?? -1) + 1,
    rejoinedIds: (read("rejoined")?.match(/^[0-9a-f]{16}$/gm) ?? []).map(idOf),
    fingerprint: decodeFingerprint(read("origin")),
    restored: decodeRestoredData(read("restored")),
    lastCorruption: decodeRecord(read("last-corruption")),
  };
}

const idOf = (hex: string): bigint => BigInt(`0x${hex}`);

function decodeRejoining(text: string | undefined): MemberFiles["rejoining"] {
  if (text === undefined) return undefined;
  const id = REJOIN_SENTENCE.exec(text)?.[1];
  return { clusterId: id === undefined ? undefined : idOf(id) };
}

function decodeCorruption(text: string | undefined): CorruptionMarker | undefined {
  if (text === undefined) return undefined;
  const report =
    (text.startsWith(CONTRADICTED_LINE) && text.slice(CONTRADICTED_LINE.length)) || text;
  return { kind: text.includes(CONTRADICTED) ? "contradicted" : "damaged", report: report.trim() };
}

function decodeFingerprint(text = ""): FingerprintFile | undefined {
  const [, cluster, member, initialFingerprint] = FINGERPRINT_LINE.exec(text) ?? [];
  if (cluster === undefined || member === undefined) return undefined;
  return { identity: { clusterId: idOf(cluster), memberId: idOf(member) }, initialFingerprint };
}

function decodeRecord(text: string | undefined): CorruptionRecord | undefined {
  try {
    const { timeMs, file, problem } = JSON.parse(text ?? "{}") ?? {};
    const isValid = typeof timeMs === "number" && typeof file === "string";
    return isValid ? { timeMs, file, problem: String(problem) } : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Durable when this returns, as are all changes below, except those of `running`. */
function write(disk: Disk, place: Place, name: MemberFile, text: string): void {
  writeSmallFile(disk, memberFilePath(place, name), text);
}

function writeOnce(disk: Disk, place: Place, name: MemberFile, line: string): void {
  if (disk.stat(memberFilePath(place, name)) === undefined) write(disk, place, name, `${line}\n`);
}

export function removeMemberFile(disk: Disk, place: Place, name: MemberFile): void {
  const path = memberFilePath(place, name);
  if (disk.stat(path) === undefined) return;
  disk.removeFile(path);
  if (name !== "running") disk.syncDirectory(place.member);
}

/** The first reason stays. */
export function markLostEntries(disk: Disk, place: Place, reason: string): void {
  writeOnce(disk, place, "lost-entries", reason);
}

/** The first reason stays. */
export function markDiverged(disk: Disk, place: Place, reason: string): void {
  writeOnce(disk, place, "diverged", reason);
}

export function markOutdated(disk: Disk, place: Place, reason: string): void {
  writeOnce(disk, place, "outdated", reason);
}

export function markDiscarded(disk: Disk, place: Place): void {
  writeOnce(disk, place, "discarded", "the operator has agreed to replace this member's data");
}

export function markDisputed(disk: Disk, place: Place): void {
  write(disk, place, "uncompared", DISPUTED);
}

export function markTakenOver(disk: Disk, place: Place): void {
  writeOnce(disk, place, "uncompared", "the keys are those of etcd's database");
}

export function markRejoining(disk: Disk, place: Place, clusterId: bigint): void {
  if (readMemberFiles(disk, place).rejoining?.clusterId === clusterId) return;
  write(disk, place, "rejoining", rejoinSentence(clusterId));
}

/** The first finding stays, except that a contradiction replaces damage, which a repair of the page would end. */
export function markCorruption(disk: Disk, place: Place, { kind, report }: CorruptionMarker): void {
  // A report may quote a key, and a key may contain anything.
  if (kind === "damaged") writeOnce(disk, place, "corrupt", report.replaceAll(CONTRADICTED, "..."));
  else if (readMemberFiles(disk, place).corruption?.kind !== kind)
    write(disk, place, "corrupt", `${CONTRADICTED_LINE}${report}\n`);
}

export function markForced(disk: Disk, place: Place): void {
  writeOnce(disk, place, "forced", "the last start had --force-new-cluster");
}

export function markUnconfirmed(disk: Disk, place: Place): void {
  writeOnce(disk, place, "unconfirmed", "no peer has confirmed yet that this member is new");
}

/** Counts this run as a crash until `running` is removed. A power failure is no reason to suspect the store, so this is not synced. */
export function markRunning(disk: Disk, place: Place): void {
  const { crashes } = readMemberFiles(disk, place);
  using file = disk.open(memberFilePath(place, "running"), "create", FILE_MODE);
  file.truncate(crashes);
}

export function recordRejoin(disk: Disk, place: Place, id: bigint): void {
  const ids = [...new Set([...readMemberFiles(disk, place).rejoinedIds, id])];
  const lines = ids.slice(-REJOINS_PER_DAY_MAX).map((each) => `${each.toString(16)}\n`);
  write(disk, place, "rejoined", lines.join(""));
}

export function writeFingerprintFile(
  disk: Disk,
  place: Place,
  { identity, initialFingerprint = "-" }: FingerprintFile,
): void {
  const line = `${identity.clusterId.toString(16)} ${identity.memberId.toString(16)} ${initialFingerprint}\n`;
  write(disk, place, "origin", line);
}

export function writeRestored(disk: Disk, place: Place, data: RestoredData): void {
  write(disk, place, "restored", `${encodeRestored(data)}\n`);
}

export function writeLastCorruption(disk: Disk, place: Place, record: CorruptionRecord): void {
  write(disk, place, "last-corruption", `${JSON.stringify(record)}\n`);
}
