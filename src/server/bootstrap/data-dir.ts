// SPDX-License-Identifier: Apache-2.0

import { dirname, join } from "node:path";
import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { makeDurableDirectory } from "../../base/durable-directory.ts";
import { errorText } from "../../base/error-text.ts";
import { DIRECTORY_MODE, FILE_MODE } from "../../base/file-modes.ts";
import { LayoutError, StoreSpaceError } from "../../core/backend/index.ts";
import { BEFORE_RESTORE, type DataPaths } from "../../member/index.ts";

export { type DataPaths, dataPaths } from "../../member/index.ts";

const CALLER = "bootstrap/data-dir.ts";
const DATA_FLAG = "--data-dir";
/** The remedy if writing into a directory fails for other reasons than permissions. */
const WRITE_FIXES: Readonly<Record<string, string>> = {
  EEXIST: "part of the path is a dangling symbolic link: remove it",
  ENOTDIR: "part of the path is a file: move it away",
  EROFS: "the file system is read-only: remount it read-write",
  ENOSPC: "the disk is full: free some space",
  EDQUOT: "the disk quota is exceeded: free some space",
  EIO: "the disk is failing: replace it",
};

/** An unusable data directory; the message names the cause and the fix. */
export class DataDirError extends Error {
  override readonly name = "DataDirError";
}

/** Files that were read, and are corrupt or do not match. With `--rejoin`, peers replace them. */
export class CorruptDataDirError extends DataDirError {}

/** Creates the directories, unless another kind of member has left files there. */
export function prepareDataDir(disk: Disk, paths: DataPaths, logger: Logger): void {
  checkKind(disk, paths, logger);
  for (const directory of [paths.data, paths.member, paths.snap]) {
    makeDirectory(disk, directory, logger);
    probe(disk, directory);
  }
  // A new log is built under another name: its directory is created only then.
  if (disk.stat(paths.wal) === undefined) return;
  const flag = dirname(paths.wal) === paths.member ? DATA_FLAG : "--wal-dir";
  makeDirectory(disk, paths.wal, logger, flag);
  probe(disk, paths.wal, flag);
}

/** Creates the store's directory and checks that it is writable, after a possible import from etcd. */
export function prepareStore(disk: Disk, paths: DataPaths, logger: Logger): void {
  makeDirectory(disk, paths.store, logger);
  probe(disk, paths.store);
}

/** By the text of the error: one that comes from a thread or from LMDB has no code. */
const STORE_REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/memory|ENOMEM/i, "raise the limits of memory and address space (ulimit -v, LimitAS=)"],
  [/too many open files|E[MN]FILE/i, "raise the limit of open files (ulimit -n, LimitNOFILE=)"],
  [/file too large|EFBIG/i, "raise the limit of a file's size (ulimit -f, LimitFSIZE=)"],
  [
    /permi|read-only|input.output|i\/o|directory|device|quota|\bE(?:ACCES|PERM|ROFS|IO|NOSPC)\b/i,
    "make all files in its directory readable and writable for this user, and check the disk",
  ],
];

/** Why the live store could not be opened, and the remedy. */
export function storeError(paths: DataPaths, cause: unknown): DataDirError {
  if (cause instanceof StoreSpaceError) return new DataDirError(cause.message, { cause });
  if (cause instanceof LayoutError) {
    const text = `the store ${paths.storeFile} is from a later version: ${cause.message}`;
    return new DataDirError(text, { cause });
  }
  const reason = errorText(cause);
  const [, remedy] = STORE_REMEDIES.find(([pattern]) => pattern.test(reason)) ?? [];
  const text = `cannot open the store ${paths.storeFile} (${reason})`;
  return new DataDirError(remedy === undefined ? text : `${text}; ${remedy}`, { cause });
}

function exists(disk: Disk, path: string): boolean {
  try {
    return disk.stat(path) !== undefined;
  } catch (cause) {
    throw new DataDirError(`${errorText(cause)}; set ${DATA_FLAG} to another path`, { cause });
  }
}

/** Refuses files of another kind of member; changes nothing. */
export function checkKind(disk: Disk, paths: DataPaths, logger: Logger): void {
  if (!exists(disk, paths.data)) return;
  const known = new Set(["member", "proxy", "fixtures", "backups"]);
  const names = listDirectory(disk, paths.data);
  const unknown = names.filter((name) => !known.has(name) && !name.startsWith(BEFORE_RESTORE));
  if (unknown.length > 0) {
    logger.log("warn", CALLER, "found invalid file under data directory", {
      "data-dir": paths.data,
      filenames: unknown,
    });
  }
  if (!names.includes("proxy")) return;
  const problem = names.includes("member")
    ? "invalid datadir; both member and proxy directories exist"
    : "v2 http proxy has already been deprecated in 3.6";
  throw new DataDirError(
    `${problem}: set --data-dir to another directory than ${paths.data}, or remove its proxy directory`,
  );
}

function listDirectory(disk: Disk, path: string): string[] {
  if (disk.stat(path)?.isDirectory !== true) throw notDirectory(path, DATA_FLAG);
  try {
    return disk.list(path);
  } catch (error) {
    throw notWritable(path, error, DATA_FLAG);
  }
}

function notDirectory(path: string, flag: string): DataDirError {
  return new DataDirError(`${path} is not a directory; set ${flag} to another path`);
}

function makeDirectory(disk: Disk, path: string, logger: Logger, flag = DATA_FLAG): void {
  const before = disk.stat(path);
  if (before !== undefined && !before.isDirectory) {
    throw notDirectory(path, flag);
  }
  try {
    if (before === undefined) makeDurableDirectory(disk, path, DIRECTORY_MODE);
  } catch (error) {
    throw notWritable(path, error, flag);
  }
  const mode = (before?.mode ?? DIRECTORY_MODE) & 0o777;
  if (mode === DIRECTORY_MODE) return;
  logger.log("warn", CALLER, "check file permission", {
    error:
      `directory "${path}" exist, but the permission is "${mode.toString(8)}". ` +
      'The recommended permission is "-rwx------" to prevent possible unprivileged access ' +
      "to the data",
  });
}

function probe(disk: Disk, directory: string, flag = DATA_FLAG): void {
  const path = join(directory, ".touch");
  try {
    disk.open(path, "create", FILE_MODE).close();
    disk.removeFile(path);
  } catch (error) {
    throw notWritable(directory, error, flag);
  }
}

function notWritable(path: string, cause: unknown, flag: string): DataDirError {
  const code = cause instanceof DiskError ? cause.code : undefined;
  const reason = code ?? errorText(cause);
  const fix = WRITE_FIXES[code ?? ""] ?? "make it writable for this user";
  return new DataDirError(
    `cannot write to ${path} (${reason}); ${fix} or set ${flag} to another directory`,
    { cause },
  );
}
