// SPDX-License-Identifier: Apache-2.0

import { basename } from "node:path";
import { DiskError } from "../../base/contracts/disk.ts";
import { errorText } from "../../base/error-text.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { systemText } from "../../base/system-error.ts";
import { BackendError, CorruptionError } from "../../core/backend/index.ts";
import { BoltError } from "../../core/bolt/index.ts";
import { EtcdDbError } from "../../core/etcd-db/index.ts";
import { WalError } from "../../core/wal/index.ts";
import { LockHeldError } from "../../platform/file-lock.ts";

/** Absolute paths with the user's own form of them. */
export type Spelling = readonly (readonly [path: string, given: string])[];

const AS_OWNER = "run this command as the user of the member, or as root";
const MAKE_ROOM = "free some disk space and try again";
const FIXES: Readonly<Record<string, string>> = {
  EACCES: AS_OWNER,
  EPERM: AS_OWNER,
  EROFS: "remount the file system read-write, or use a copy",
  ENOSPC: MAKE_ROOM,
  EDQUOT: MAKE_ROOM,
  EIO: "check the disk, and use a copy",
};

/** An error's text for the user, with paths in the user's own form. */
export function describeFailure(cause: unknown, spelling: Spelling): unknown {
  // The WAL's advice is for running members; here the disk's error is sufficient.
  if (cause instanceof WalError && cause.cause instanceof DiskError) {
    return describeFailure(cause.cause, spelling);
  }
  if (cause instanceof DiskError) {
    const text = systemText(cause.code) ?? errorText(cause.cause);
    const fix = FIXES[cause.code ?? ""];
    const what = `${cause.operation} ${spell(cause.path, spelling)}: ${text}`;
    return new OperatingError(fix === undefined ? what : `${what}; ${fix}`, { cause });
  }
  if (cause instanceof BoltError) {
    const page = cause.page === undefined ? "" : `page ${cause.page}: `;
    return corruptionFailure(cause, `${spell(cause.file, spelling)}: ${page}${cause.problem}`);
  }
  if (cause instanceof EtcdDbError) {
    const place = `${spell(cause.file, spelling)}: bucket ${cause.bucket}`;
    return corruptionFailure(cause, `${place}: ${cause.problem}`);
  }
  if (cause instanceof WalError || cause instanceof LockHeldError) {
    return new OperatingError(cause.message, { cause });
  }
  return cause;
}

function corruptionFailure(cause: Error, text: string): OperatingError {
  return new OperatingError(`invalid database: ${text}; use another copy of it`, { cause });
}

function spell(path: string, spelling: Spelling): string {
  for (const [whole, given] of spelling) {
    if (path === whole) return given;
    const inside = `${whole}/.unfinished/${basename(whole)}`;
    if (path.startsWith(inside)) return given + path.slice(inside.length);
    if (path.startsWith(`${whole}/`)) return given + path.slice(whole.length);
    if (path.startsWith(`${whole}.unfinished`)) return given + path.slice(whole.length);
  }
  return path;
}

/** The end of work in another thread, where an error loses its class. */
export type Outcome<T> =
  | { readonly kind: "done"; readonly result: T }
  /** With a message for the user. */
  | { readonly kind: "rejected"; readonly message: string };

export async function outcomeOf<T>(
  spelling: Spelling,
  work: () => Promise<T>,
): Promise<Outcome<T>> {
  try {
    return { kind: "done", result: await work() };
  } catch (cause) {
    const failure = describeFailure(cause, spelling);
    const isForUser =
      failure instanceof OperatingError ||
      failure instanceof BackendError ||
      failure instanceof CorruptionError;
    if (isForUser) return { kind: "rejected", message: failure.message };
    throw failure;
  }
}
