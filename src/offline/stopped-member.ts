// SPDX-License-Identifier: Apache-2.0

import { dirname, join } from "node:path";
import type { Disk } from "../base/contracts/disk.ts";
import { OperatingError } from "../base/operating-error.ts";
import {
  type Backend,
  BackendError,
  CorruptionError,
  openLmdbBackend,
} from "../core/backend/index.ts";
import { describeFailure, type Spelling } from "../member/conversion/describe-failure.ts";
import type { ReportProgress } from "../member/conversion/progress.ts";
import { type DataPaths, dataPaths } from "../member/index.ts";
import { lockMemberDirectory } from "../platform/data-directory-lock.ts";
import type { FileLock } from "../platform/file-lock.ts";
import { remedyFor } from "./finding.ts";
import { requireOneState } from "./one-state.ts";
import { requireSoundStore } from "./sound-store.ts";

export interface MemberRequest {
  /** The path as given by the user. */
  readonly dataDir: string;
  /** Time limit for a process that is using the directory; 0 for no limit. */
  readonly lockWaitMs: number;
}

/** The data of a stopped member, locked by this process. */
export interface StoppedMember {
  /** The kind of store: a database of etcd, or ours. */
  readonly kind: "go" | "etcdx";
  readonly paths: DataPaths;
  /** The store's path in the user's form. */
  readonly path: string;
  readonly spelling: Spelling;
}

/** Locks a member's directory, runs the work and unlocks it. Rejects with `OperatingError`s. */
export async function withStoppedMember<T>(
  disk: Disk,
  request: MemberRequest,
  work: (member: StoppedMember) => Promise<T>,
): Promise<T> {
  const paths = dataPaths(request.dataDir, undefined);
  const spelling: Spelling = [[paths.data, request.dataDir]];
  try {
    const member = find(disk, paths, request.dataDir, spelling);
    const lock = await lockWaiting(member, request);
    try {
      return await work(member);
    } finally {
      await lock.release();
    }
  } catch (cause) {
    if (cause instanceof BackendError)
      throw new OperatingError(storeText(cause, request), { cause });
    if (cause instanceof CorruptionError) {
      throw new OperatingError(`the store is corrupt: ${cause.message}; ${remedyFor(cause)}`, {
        cause,
      });
    }
    throw describeFailure(cause, spelling);
  }
}

/** LMDB's own error has neither the file nor a remedy. */
function storeText({ message }: BackendError, { dataDir }: MemberRequest): string {
  if (!message.includes("No space left on device")) return message;
  const store = join(dataDir, "member", "snap", "store.lmdb");
  return `write ${store}: no space left on device; free some disk space and try again`;
}

function find(disk: Disk, paths: DataPaths, dataDir: string, spelling: Spelling): StoppedMember {
  const snap = join(dataDir, "member", "snap");
  if (disk.stat(paths.storeFile) !== undefined) {
    requireOneState(disk, paths);
    return { kind: "etcdx", paths, path: join(snap, "store.lmdb"), spelling };
  }
  const path = join(snap, "db");
  const database = disk.stat(paths.goDatabase);
  if (database === undefined) {
    const isBelowFile = [paths.snap, paths.member, paths.data, dirname(paths.data)].some(
      (above) => disk.stat(above)?.isDirectory === false,
    );
    const cause = isBelowFile ? "not a directory" : "no such file or directory";
    throw new OperatingError(`stat ${path}: ${cause}`);
  }
  if (!database.isDirectory) return { kind: "go", paths, path, spelling };
  throw new OperatingError(`${path} is a directory, but should be the database of the member`);
}

async function lockWaiting(
  { paths, path }: StoppedMember,
  { lockWaitMs }: MemberRequest,
): Promise<FileLock> {
  const start = performance.now();
  return lockMemberDirectory(
    { memberDirectory: paths.member, walDirectory: paths.wal },
    (cause) => {
      if (lockWaitMs <= 0 || performance.now() - start < lockWaitMs) return true;
      const text = `timeout: ${path} is in use by ${cause.holder}; stop it first`;
      throw new OperatingError(text, { cause });
    },
  );
}

/** Opens our own store after checking all of it, with progress. */
export async function openStore(
  disk: Disk,
  { paths }: StoppedMember,
  report: ReportProgress,
): Promise<Backend> {
  requireSoundStore(disk, paths.storeFile, report);
  return openLmdbBackend(paths.store);
}
