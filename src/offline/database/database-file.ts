// SPDX-License-Identifier: Apache-2.0

import { resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { isBucketUrl } from "../../base/bucket-url.ts";
import { type Disk, DiskError, type DiskFile } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { systemText } from "../../base/system-error.ts";
import { CorruptionError, type LmdbFile, readStore } from "../../core/backend/index.ts";
import { BoltError, BoltReader } from "../../core/bolt/index.ts";
import { EtcdDbError, verifySnapshot } from "../../core/etcd-db/index.ts";
import { findLockHolder } from "../../platform/file-lock.ts";
import { findForeignLock } from "../../platform/foreign-lock.ts";
import { namelessFile } from "../../platform/nameless-file.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { isEncryptedFile } from "../../recovery/files/index.ts";
import { rejectEncoded, rejectPipe } from "./unsupported-file.ts";

const LOCK_POLL_MS = 50;

export interface OpenDatabase {
  readonly disk: Disk;
  /** The path as given by the user. */
  readonly path: string;
  /** Time limit for another process that is writing to it; 0 for no limit. */
  readonly lockWaitMs: number;
  /** Private keys of age. Undefined to read only a plain local file, as etcdutl does. */
  readonly identities?: readonly string[] | undefined;
}

/**
 * Opens a database file for reading, runs the work and closes it. Errors of the file become
 * `OperatingError`s. The file is never changed.
 */
export async function readDatabase<T>(
  options: OpenDatabase,
  action: (reader: BoltReader, file: DiskFile) => T | Promise<T>,
): Promise<T> {
  const holder = async () => findForeignLock([resolve(options.path)])?.holder;
  const { disk, path, identities } = options;
  const read = (file: DiskFile) => {
    rejectEncoded(file, path);
    if (!isEncryptedFile(file)) return action(new BoltReader(file), file);
    throw new OperatingError(
      `${path} is encrypted; decrypt it with age -d -i KEY_FILE -o FILE first`,
    );
  };
  if (identities === undefined) return readFile(options, holder, read);
  const { needsCopy, plainFile } = await import("../../recovery/read/decryption.ts");
  const readCopy = async (): Promise<T> => {
    const file = await plainFile(disk, path, identities, () => namelessFile(disk)).catch(
      (cause: unknown) => {
        if (!(cause instanceof DiskError)) throw cause;
        throw new OperatingError(`cannot copy ${path}: ${cause.message}; set TMPDIR`, { cause });
      },
    );
    return withOpenFile(path, () => file, read);
  };
  if (isBucketUrl(path)) return readCopy();
  return readFile(options, holder, (file) => (needsCopy(disk, path) ? readCopy() : read(file)));
}

/**
 * Returns whether a database ends with a checksum, as a snapshot does.
 * @throws {OperatingError} if that checksum is wrong
 */
export function checkChecksum(file: DiskFile, path: string): boolean {
  const { kind } = verifySnapshot(file, createSha256);
  if (kind !== "mismatch") return kind === "good";
  throw new OperatingError(
    `snapshot file integrity check failed. ${path} does not match the sha256 at its ` +
      "end: it was changed after it was saved, and a restore rejects it; use another copy of it",
  );
}

/**
 * Runs an action on the file of an etcdx store, which a running member keeps open. The file is never
 * changed.
 */
export function readOwnStore<T>(
  options: OpenDatabase,
  action: (store: LmdbFile) => T,
  open = readStore,
): Promise<T> {
  const member = resolve(options.path, "../../..");
  return readFile(
    options,
    () => findLockHolder(member),
    (file) => action(open(file)),
  );
}

async function readFile<T>(
  options: OpenDatabase,
  findHolder: () => Promise<string | undefined>,
  action: (file: DiskFile) => T | Promise<T>,
): Promise<T> {
  const { disk, path, lockWaitMs } = options;
  checkFile(disk, path);
  await waitForWriter(path, lockWaitMs, findHolder);
  return withOpenFile(path, () => disk.open(resolve(path), "read"), action);
}

async function withOpenFile<T>(
  path: string,
  open: () => DiskFile,
  action: (file: DiskFile) => T | Promise<T>,
): Promise<T> {
  let file: DiskFile | undefined;
  try {
    file = open();
    return await action(file);
  } catch (error) {
    throw translate(error, path);
  } finally {
    file?.close();
  }
}

function checkFile(disk: Disk, path: string): void {
  let stat: ReturnType<Disk["stat"]>;
  try {
    stat = path === "" ? undefined : disk.stat(resolve(path));
  } catch (error) {
    throw translate(error, path);
  }
  if (stat === undefined) throw new OperatingError(`stat ${path}: no such file or directory`);
  rejectPipe(path);
  if (stat.isDirectory) {
    throw new OperatingError(
      `invalid database: ${path} is a directory; use the database file in it, such as ` +
        "<data-dir>/member/snap/db",
    );
  }
}

/** A running etcd locks its database; concurrent reads could be inconsistent. */
async function waitForWriter(
  path: string,
  waitMs: number,
  findHolder: () => Promise<string | undefined>,
): Promise<void> {
  const start = performance.now();
  for (;;) {
    const holder = await findHolder();
    if (holder === undefined) return;
    if (waitMs > 0 && performance.now() - start >= waitMs) {
      throw new OperatingError(`timeout: ${path} is locked by ${holder}; stop it first`);
    }
    await delay(LOCK_POLL_MS);
  }
}

function translate(cause: unknown, path: string): unknown {
  if (cause instanceof DiskError) {
    const text = systemText(cause.code) ?? cause.message;
    return new OperatingError(`${cause.operation} ${path}: ${text}`, { cause });
  }
  if (cause instanceof BoltError) {
    const where = cause.page === undefined ? "" : `page ${cause.page}: `;
    const text = `invalid database: ${path}: ${where}${cause.problem}; use another copy of it`;
    return new OperatingError(text, { cause });
  }
  if (cause instanceof CorruptionError) {
    const text = `invalid store: ${path}: ${cause.message}; use another copy of it`;
    return new OperatingError(text, { cause });
  }
  if (cause instanceof EtcdDbError) {
    const text = `invalid database: ${path}: bucket ${cause.bucket}: ${cause.problem}`;
    return new OperatingError(`${text}; use another copy of it`, { cause });
  }
  return cause;
}
