// SPDX-License-Identifier: Apache-2.0

import type { BackupFile, Gap, RecordedBackup } from "../../core/archive/index.ts";

export type BackupChunk =
  | { readonly kind: "chunk"; readonly bytes: Uint8Array }
  | { readonly kind: "end"; readonly hash: Uint8Array };

/** A snapshot as bytes, followed by their SHA-256. Encrypted bytes include the snapshot's own hash. */
export interface BackupSource {
  readonly sizeBytes: number;
  readonly revision: number;
  readonly snapshot: { readonly metadata: { readonly index: number; readonly term: number } };
  next(): Promise<BackupChunk>;
  close(): void;
}

export interface PendingBackup extends RecordedBackup {
  /** A name with its timeline and position. */
  readonly uploadName: string;
}

/** What the names and sizes of the timeline's files show. */
export interface Inspection {
  /** The last entry that they can restore; 0 without a backup. */
  readonly endIndex: number;
  /** Whether backups are known to stay, which `--backup-command` may move away. */
  readonly leavesBackups: boolean;
  /** Whether a backup was deleted for space since the last inspection. */
  readonly hasEvicted: boolean;
  /** Whether the backups that are missing from `--backup-keep` would not fit. */
  readonly lacksSpace: boolean;
}

/**
 * Where backups are kept, which other members may share. Each operation is a whole step with plain
 * data as its result, so that it can run in another process or against a remote service.
 */
export interface BackupStore {
  /** Lists the backups, and deletes what crashes have left. `isAlone`: no other member can be writing. */
  scan(nowMs: number, isAlone: boolean): Promise<BackupFile[]>;
  /** Deletes old backups and segments until this many bytes fit besides the reserve; false if they cannot. */
  makeSpace(bytes: number): Promise<boolean>;
  /** Writes and verifies a backup. Undefined if one of that second exists, which stays. */
  save(
    source: BackupSource,
    unixMs: number,
    signal: AbortSignal,
  ): Promise<RecordedBackup | undefined>;
  /** Returns the errors for the files that could not be deleted. */
  removeExpired(): Promise<string[]>;
  /** Whether a restore of the latest state would be refused, or would use another timeline. */
  isAmbiguous(nowMs: number): Promise<boolean>;
  /** The latest gaps of the member's timeline, oldest first. */
  gaps(): Promise<Gap[]>;
  inspect(): Promise<Inspection>;
  /** The newest backup that awaits its upload, except those that the given members have written. */
  pendingUpload(otherMemberIds: readonly bigint[]): Promise<PendingBackup | undefined>;
  markUploaded(backup: RecordedBackup): Promise<void>;
  /** Marks this member's backups after a revision as possibly wrong, unless it has done so before. */
  markContradicted(revision: number): Promise<void>;
  /** The location of a backup, for the log and `--backup-command`. Accesses nothing. */
  pathOf(name: string): string;
}
