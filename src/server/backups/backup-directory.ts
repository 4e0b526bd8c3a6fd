// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import type { Digest } from "../../base/contracts/digest.ts";
import type { Disk, DiskFile } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { nextTurn, type Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import { DIRECTORY_MODE, FILE_MODE } from "../../base/file-modes.ts";
import {
  type BackupFile,
  type BackupRecord,
  backupsToEvict,
  expiredBackups,
  ownBackups,
  type RecordedBackup,
  supersededBackups,
} from "../../core/recovery/index.ts";
import {
  backupName,
  backupTime,
  encryptedBackupName,
  type Identity,
  listBackups,
  recordPath,
  recordsDirectory,
  writeRecord,
} from "../../member/index.ts";
import type { BackupConfig } from "../config/index.ts";
import type { BackupSource, BackupStore } from "./backup-store.ts";

const CALLER = "backups/backup-directory.ts";
const READ_BYTES = 256 * 1024;
const HASH_BYTES = 32;
/** Free space is checked again after this many bytes were written. */
const SPACE_CHECK_BYTES = 4 * 1024 * 1024;
/** The file is synced after this many bytes, so that no single call takes long on a slow volume. */
const SYNC_BYTES = 32 * 1024 * 1024;
/** A backup's name, then the ID of the member that writes it; earlier releases omit that. */
const UNFINISHED = /^(.+\.db)(?:\.([0-9a-f]+))?\.unfinished$/;
/** Another member's unfinished file, or a record without its file, is left over after this time. */
const LEFTOVER_MS = 3_600_000;

export interface BackupDirectoryOptions {
  readonly config: BackupConfig;
  readonly identity: Identity;
  /** Free space beyond what the store and the WAL need; may be negative. */
  readonly spareBytes: () => number;
  /** Called while a backup is read back. */
  readonly progress: () => void;
  readonly digest: () => Digest;
  readonly disk: Disk;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The files in `--backup-dir`, which only the backup process accesses. Blocks on the disk. */
export class BackupDirectory implements BackupStore {
  readonly #options: BackupDirectoryOptions;
  readonly #path: string;

  constructor(options: BackupDirectoryOptions) {
    this.#options = options;
    this.#path = options.config.directory;
  }

  pathOf(name: string): string {
    return join(this.#path, name);
  }

  async scan(nowMs: number, isAlone: boolean): Promise<BackupFile[]> {
    const files = this.#list();
    this.#removeLeftovers(nowMs, isAlone);
    return files;
  }

  async reconcile(files: readonly BackupFile[], revision: number, nowMs: number) {
    this.#markSuperseded(files, revision, nowMs);
    await this.makeSpace(0);
    return this.#own();
  }

  /** Creates the directory if it is missing. */
  #list(): BackupFile[] {
    const { disk } = this.#options;
    disk.makeDirectory(this.#path, DIRECTORY_MODE);
    return listBackups(disk, this.#path);
  }

  #own(files: readonly BackupFile[] = this.#list()): RecordedBackup[] {
    return ownBackups(files, this.#options.identity.clusterId);
  }

  #update({ name, record }: RecordedBackup, change: Partial<BackupRecord>): void {
    const { disk, identity } = this.#options;
    // The backup command may have moved the file.
    if (disk.stat(this.pathOf(name)) === undefined) disk.removeTree(recordPath(this.#path, name));
    else writeRecord(disk, this.#path, name, { ...record, ...change }, identity.memberId);
  }

  async pendingUpload(otherMemberIds: readonly bigint[]): Promise<RecordedBackup | undefined> {
    return this.#own().findLast(
      ({ record }) => record.isUploadPending && !otherMemberIds.includes(record.memberId),
    );
  }

  async markUploaded(backup: RecordedBackup): Promise<void> {
    this.#update(backup, { isUploadPending: false });
    const path = this.pathOf(backup.name);
    this.#options.logger.log("info", CALLER, "backup command succeeded", { path });
  }

  #markSuperseded(files: readonly BackupFile[], revision: number, nowMs: number): void {
    const superseded = supersededBackups(this.#own(files), revision);
    // The newest goes last: it is the evidence, should this be interrupted.
    for (const backup of superseded)
      this.#update(backup, { isSuperseded: true, supersededMs: Math.ceil(nowMs) });
    if (superseded.length === 0) return;
    const text =
      "the revision is below that of a backup; keeping all earlier backups until deleted";
    this.#options.logger.log("warn", CALLER, text, { revision, backups: superseded.length });
  }

  #removeLeftovers(nowMs: number, isAlone: boolean): void {
    const { disk, identity } = this.#options;
    const isOld = (name: string): boolean => nowMs - (backupTime(name) ?? nowMs) > LEFTOVER_MS;
    for (const file of disk.list(this.#path)) {
      const [, name = "", writer] = UNFINISHED.exec(file) ?? [];
      if (backupTime(name) === undefined) continue;
      const isLeft =
        writer === identity.memberId.toString(16) || (isAlone && !writer) || isOld(name);
      if (isLeft) disk.removeTree(this.pathOf(file));
    }
    const records = recordsDirectory(this.#path);
    for (const file of disk.list(records)) {
      const name = file.replace(/\.json(\.[0-9a-f]+\.tmp)?$/, "");
      if (isOld(name) && !disk.stat(this.pathOf(name))) disk.removeTree(join(records, file));
    }
  }

  async makeSpace(bytes: number): Promise<boolean> {
    const { spareBytes, logger } = this.#options;
    const spare = spareBytes();
    if (spare >= bytes) return true;
    const { evicted, fits } = backupsToEvict(this.#own(), spare, bytes);
    for (const backup of evicted) {
      await this.#remove(backup);
      const fields = {
        path: this.pathOf(backup.name),
        "was-uploaded": !backup.record.isUploadPending,
      };
      logger.log("warn", CALLER, "deleted a backup early to keep disk space free", fields);
    }
    return fits;
  }

  async removeExpired(): Promise<string[]> {
    const { keep, command } = this.#options.config;
    const errors: string[] = [];
    for (const backup of expiredBackups(this.#own(), keep, command !== ""))
      await this.#remove(backup).catch((error: unknown) => errors.push(errorText(error)));
    return errors;
  }

  async #remove({ name }: BackupFile): Promise<void> {
    const { disk } = this.#options;
    await disk.removeFileAsync(this.pathOf(name)).catch((error: unknown) => {
      // Another member may have been faster.
      if (disk.stat(this.pathOf(name)) !== undefined) throw error;
    });
    disk.removeTree(recordPath(this.#path, name));
  }

  async save(
    source: BackupSource,
    unixMs: number,
    signal: AbortSignal,
  ): Promise<RecordedBackup | undefined> {
    const { disk, identity, config } = this.#options;
    const { revision } = source;
    const { index, term } = source.snapshot.metadata;
    const isPlain = config.recipients.length === 0;
    const name = isPlain
      ? backupName(unixMs)
      : encryptedBackupName(unixMs, { ...identity, term, index, revision });
    const path = this.pathOf(name);
    const unfinished = this.pathOf(
      `${backupName(unixMs)}.${identity.memberId.toString(16)}.unfinished`,
    );
    await this.#requireSpace(source.sizeBytes + HASH_BYTES);
    const file = disk.open(unfinished, "create", FILE_MODE);
    try {
      const { length, hash } = await this.#write(source, file, signal);
      if (isPlain) file.write(hash, length);
      await file.datasync();
      await this.#verify(file, length, isPlain ? file.read(length, HASH_BYTES) : hash, signal);
      if (disk.stat(path) !== undefined) return undefined;
      const record = {
        ...identity,
        revision,
        index,
        bytes: file.size(),
        sha256: Buffer.from(hash).toString("hex"),
        isUploadPending: config.command !== "",
        isSuperseded: false,
      };
      writeRecord(disk, this.#path, name, record, identity.memberId);
      disk.rename(unfinished, path);
      await disk.syncDirectoryAsync(this.#path);
      return { name, unixMs, record };
    } finally {
      file.close();
      disk.removeTree(unfinished);
    }
  }

  async #requireSpace(bytes: number): Promise<void> {
    if (await this.makeSpace(bytes)) return;
    throw new Error(
      `${this.#path} lacks ${bytes - this.#options.spareBytes()} bytes for a backup, after the reserve ` +
        "for the store and the WAL: delete files that are not needed, or use a larger or separate volume",
    );
  }

  async #write(source: BackupSource, file: DiskFile, signal: AbortSignal) {
    let checkedAt = 0;
    let syncedAt = 0;
    for (let at = 0; ; ) {
      const chunk = await source.next();
      signal.throwIfAborted();
      if (chunk.kind === "end") return { length: at, hash: chunk.hash };
      const { bytes } = chunk;
      if (at - checkedAt >= SPACE_CHECK_BYTES) {
        await this.#requireSpace(Math.max(source.sizeBytes - at, bytes.length));
        checkedAt = at;
      }
      file.write(bytes, at);
      at += bytes.length;
      if (at - syncedAt < SYNC_BYTES) continue;
      await file.datasync();
      syncedAt = at;
    }
  }

  async #verify(
    file: DiskFile,
    end: number,
    expected: Uint8Array,
    signal: AbortSignal,
  ): Promise<void> {
    const { digest, timers, progress } = this.#options;
    const hash = digest();
    for (let at = 0; at < end; at += READ_BYTES) {
      hash.update(file.read(at, Math.min(READ_BYTES, end - at)));
      progress();
      await nextTurn(timers);
      signal.throwIfAborted();
    }
    if (Buffer.compare(hash.finish(), expected) === 0) return;
    throw new Error(`${file.path} does not match its hash when it is read back: check the disk`);
  }
}
