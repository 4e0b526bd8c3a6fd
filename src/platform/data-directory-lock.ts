// SPDX-License-Identifier: Apache-2.0

import fs from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { DiskError } from "../base/contracts/disk.ts";
import { FileLock, LockHeldError } from "./file-lock.ts";
import { findForeignLock } from "./foreign-lock.ts";

const LOCK_POLL_MS = 50;

/** The holder is another program, such as etcd, which does not notice our lock. */
export class ForeignLockError extends LockHeldError {}

interface MemberDirectories {
  readonly memberDirectory: string;
  readonly walDirectory: string;
}

function filesIn(directory: string): string[] {
  if (!fs.existsSync(directory)) return [];
  try {
    const names = fs.readdirSync(directory).filter((name) => /\.(wal|tmp)$/.test(name));
    return names.map((name) => `${directory}/${name}`);
  } catch (cause) {
    throw new DiskError("list", directory, cause);
  }
}

/** The lock is a folder in the directory, in which this user may not be allowed to create files. */
async function acquire(directory: string): Promise<FileLock> {
  try {
    return await FileLock.acquire(directory);
  } catch (cause) {
    if (cause instanceof LockHeldError) throw cause;
    throw new DiskError("lock", directory, cause);
  }
}

/**
 * Locks the member directory for this process: refuses if an etcd has its log or database locked,
 * then excludes other processes of this program. An etcd that is started later notices only the
 * lock on the WAL, which comes later. Tries again for as long as `waits` says so. Throws a `LockHeldError`, or a `DiskError` if it
 * cannot check.
 */
export async function lockMemberDirectory(
  paths: MemberDirectories,
  waits: (held: LockHeldError) => boolean = () => false,
): Promise<FileLock> {
  for (; ; await delay(LOCK_POLL_MS)) {
    try {
      return await lockOnce(paths);
    } catch (cause) {
      if (!(cause instanceof LockHeldError) || !waits(cause)) throw cause;
    }
  }
}

async function lockOnce({ memberDirectory, walDirectory }: MemberDirectories): Promise<FileLock> {
  const lock = await acquire(memberDirectory);
  try {
    const foreign = findForeignLock([`${memberDirectory}/snap/db`, ...filesIn(walDirectory)]);
    if (foreign === undefined) return lock;
    const holder = `${foreign.holder}, which holds a lock on ${foreign.path}`;
    throw new ForeignLockError(memberDirectory, holder);
  } catch (cause) {
    await lock.release();
    throw cause;
  }
}
