// SPDX-License-Identifier: Apache-2.0
//
// Exclusion of a second process from a data directory.
//
// Members of 0.11.0 look only for this kind of lock (ADR 11). Who opens an LMDB environment is entered in its table
// of readers, and the kernel holds a record lock for the entry as long as the process lives. So the
// folder `lock` is an empty LMDB environment, and its reader holds the directory. Entries are
// made in a write transaction, of which there is one at a time, on the whole machine; those of dead
// processes are cleared by LMDB when it opens. All of it are regular files, which any program can copy.
//
// A process must not open an environment twice: closing one would release the record locks of both.
// `held` sees to that.

import fs from "node:fs";
import { getSystemErrorName } from "node:util";
import { open } from "lmdb";
import { errorText } from "../base/error-text.ts";
import { FILE_MODE } from "../base/file-modes.ts";
import { errorCode } from "../base/system-error.ts";
import { findForeignLock } from "./foreign-lock.ts";

const FOLDER = "lock";
/** A released lock, until it is removed. */
const RELEASED = "lock.released";
/** LMDB's own name. */
const TABLE_FILE = "lock.mdb";
/** Room for its readers: more than processes that look at the same time. */
const TABLE_BYTES = 12_288;
/** Files that LMDB cannot read, as after a power failure: nothing in them is ever synced. */
const CORRUPT = "CORRUPT";
const ENVIRONMENT_BYTES = 65_536;
/** LMDB's flag for a transaction that is committed at once. */
const COMMIT_AT_ONCE = 2;
/** How often others may release the directory while this process takes it. */
const ATTEMPTS_MAX = 10;
/** The file system has no record locks, or no shared memory, like some network file systems. */
const UNSUPPORTED = new Set(["ENOTSUP", "EOPNOTSUPP", "ENOSYS", "EINVAL", "ENODEV", "ENOLCK"]);
/** The types of NFS, CIFS, SMB2 and CephFS on Linux. Machines do not share LMDB's table of readers. */
const NETWORK_FILE_SYSTEMS = new Set([0x6969, 0xff534d42, 0xfe534d42, 0xc36400]);

/** Another live process has the directory. */
export class LockHeldError extends Error {
  readonly directory: string;
  readonly holder: string;

  constructor(directory: string, holder: string) {
    super(
      `data directory ${directory} is in use by ${holder}; stop that process, or use another ` +
        "--data-dir",
    );
    this.name = "LockHeldError";
    this.directory = directory;
    this.holder = holder;
  }
}

/** What is used of an LMDB environment. */
interface Environment {
  /** A line of words for each reader, the process ID first. */
  readerList(): string;
  useReadTransaction(): { done(): void };
  transactionSync(action: () => void, flags: number): void;
  close(): Promise<void>;
}

/** The directories that this process holds, by device and inode. */
const held = new Set<string>();

/** Identifies a file or directory, also after its inode was used again. */
function identityOf(path: string): string | undefined {
  const stat = fs.statSync(path, { bigint: true, throwIfNoEntry: false });
  return stat && `${stat.dev}:${stat.ino}:${stat.birthtimeNs}`;
}

function openEnvironment(path: string): Environment {
  const options = {
    path,
    noSubdir: false,
    maxDbs: 1,
    mapSize: ENVIRONMENT_BYTES,
    noSync: true,
    permissionsMode: FILE_MODE,
  };
  try {
    return open(options) as unknown as Environment;
  } catch (cause) {
    // The number of the system's error, or a negative one of LMDB.
    const number = cause instanceof Error && "code" in cause ? Number(cause.code) : 0;
    const code = number > 0 ? getSystemErrorName(-number) : CORRUPT;
    throw Object.assign(new Error(`cannot open ${path}: ${errorText(cause)}`, { cause }), { code });
  }
}

/** The process that reads the environment. */
function readerOf(environment: Environment): string | undefined {
  const pid = /^\s*(\d+) /m.exec(environment.readerList())?.[1];
  // Containers number their processes by themselves. This process is in no table that it reads.
  const isElsewhere = pid === String(process.pid);
  return isElsewhere ? "a process of another container" : pid && `process ${pid}`;
}

type Close = (keepsFiles: boolean) => Promise<void>;

/** Locks a directory until `release`, `leave` or the end of the process. */
export class FileLock {
  readonly directory: string;
  /** Why the directory could not be locked on this file system, or only on this machine; to be logged. */
  readonly warning: string | undefined;
  readonly #close: Close;

  private constructor(directory: string, close: Close, warning?: string) {
    this.directory = directory;
    this.warning = warning;
    this.#close = close;
  }

  /**
   * Locks the directory, which must exist. Throws a `LockHeldError` with the holder. On a file
   * system without locks the result has a `warning` and excludes nobody.
   */
  static async acquire(directory: string): Promise<FileLock> {
    try {
      const warning = NETWORK_FILE_SYSTEMS.has(fs.statfsSync(directory).type)
        ? `${directory} is on a network file system, so a member on another machine could use it ` +
          "too and destroy it: use a local disk, or let only one machine mount the volume"
        : undefined;
      return new FileLock(directory, await take(directory), warning);
    } catch (error) {
      if (!UNSUPPORTED.has(errorCode(error) ?? "")) throw error;
      const reason = `its file system does not support locks (${errorCode(error)})`;
      return new FileLock(directory, async () => {}, `no lock on ${directory}: ${reason}`);
    }
  }

  /** Leaves the directory as it was. */
  release(): Promise<void> {
    return this.#close(false);
  }

  /** Keeps the lock's files, so that the next start needs no room for them on a full disk. */
  leave(): Promise<void> {
    return this.#close(true);
  }
}

/** Returns what releases the directory. */
async function take(directory: string): Promise<Close> {
  const key = identityOf(directory) ?? directory;
  if (held.has(key)) throw new LockHeldError(directory, `process ${process.pid}`);
  held.add(key);
  try {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const isNew = makeFolder(directory);
      const close = await enter(directory);
      if (close === undefined) continue;
      return async (keepsFiles) => {
        if (isNew && !keepsFiles) remove(directory);
        await close();
        held.delete(key);
      };
    }
    throw new LockHeldError(directory, "other processes that are starting at the same time");
  } catch (error) {
    held.delete(key);
    throw error;
  }
}

/** Makes this process the reader. Undefined if the files were replaced meanwhile. */
async function enter(directory: string): Promise<(() => Promise<void>) | undefined> {
  const path = `${directory}/${FOLDER}`;
  const folder = identityOf(path);
  const environment = openOrReplace(directory);
  if (environment === undefined) return undefined;
  let holder: string | undefined;
  let entry: { done(): void } | undefined;
  environment.transactionSync(() => {
    holder = readerOf(environment);
    if (holder === undefined) entry = environment.useReadTransaction();
  }, COMMIT_AT_ONCE);
  const close = async () => {
    entry?.done();
    await environment.close();
  };
  if (holder === undefined && folder === identityOf(path)) return close;
  await close();
  if (holder === undefined) return undefined;
  throw new LockHeldError(directory, holder);
}

function openOrReplace(directory: string): Environment | undefined {
  const path = `${directory}/${FOLDER}`;
  try {
    return openEnvironment(path);
  } catch (error) {
    const code = errorCode(error);
    if (code !== CORRUPT && code !== "ENOENT") throw error;
    const holder = findForeignLock([`${path}/${TABLE_FILE}`])?.holder;
    if (holder !== undefined) throw new LockHeldError(directory, holder);
    if (code === CORRUPT) remove(directory);
    return undefined;
  }
}

/**
 * Makes the folder, in one step for others; false if there is one. The table has all its bytes before
 * it is mapped: a full disk would end the process when it writes to a part that has none.
 */
function makeFolder(directory: string): boolean {
  const path = `${directory}/${FOLDER}`;
  if (fs.existsSync(path)) return false;
  const beside = fs.mkdtempSync(`${path}.`);
  try {
    fs.writeFileSync(`${beside}/${TABLE_FILE}`, Buffer.alloc(TABLE_BYTES), { mode: FILE_MODE });
    fs.renameSync(beside, path);
    return true;
  } catch (error) {
    fs.rmSync(beside, { recursive: true, force: true });
    if (errorCode(error) === "ENOTEMPTY" || errorCode(error) === "EEXIST") return false;
    throw error;
  }
}

/** Removes the files of a lock while it is held. The next process sees all of them or none. */
function remove(directory: string): void {
  const aside = `${directory}/${RELEASED}`;
  try {
    fs.rmSync(aside, { recursive: true, force: true });
    fs.renameSync(`${directory}/${FOLDER}`, aside);
    fs.rmSync(aside, { recursive: true, force: true });
  } catch {
    // They harm nobody: only an entry of a live process counts.
  }
}

/**
 * The process that holds the directory, determined without changing anything of the member;
 * undefined if there is none, and for a missing directory.
 */
export async function findLockHolder(directory: string): Promise<string | undefined> {
  const key = identityOf(directory);
  if (key === undefined) return undefined;
  if (held.has(key)) return `process ${process.pid}`;
  const path = `${directory}/${FOLDER}`;
  return fs.existsSync(path) ? findReader(path) : undefined;
}

async function findReader(path: string): Promise<string | undefined> {
  let environment: Environment;
  try {
    environment = openEnvironment(path);
  } catch {
    // Another user may not open it, but finds the holder's record lock.
    return findForeignLock([`${path}/${TABLE_FILE}`])?.holder;
  }
  try {
    return readerOf(environment);
  } finally {
    await environment.close();
  }
}
