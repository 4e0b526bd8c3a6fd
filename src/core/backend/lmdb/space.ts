// SPDX-License-Identifier: Apache-2.0
//
// LMDB maps the files that it creates and writes into the map: on a full disk that kills the
// process without a message. So the free space is checked first.

import fs from "node:fs";
import { join } from "node:path";
import { errorText } from "../../../base/error-text.ts";
import { BackendError, StoreSpaceError } from "../backend.ts";
import { DATA_FILE } from "../pages/format.ts";

const LOCK_FILE = "lock.mdb";
/** A store without rows takes a third of that, with all its tables. */
const EMPTY_STORE_BYTES = 256 * 1024;
const LOCK_BYTES = 16 * 1024;
/** If less than this is left, a failed write was for lack of space. */
const FULL_BYTES = 1024 * 1024;

/** Throws a `StoreSpaceError` unless there is room for the files that opening a store creates. */
export function requireSpace(directory: string): void {
  const data = join(directory, DATA_FILE);
  const isNew = (fs.statSync(data, { throwIfNoEntry: false })?.size ?? 0) === 0;
  const hasLock = fs.existsSync(join(directory, LOCK_FILE));
  const needed = (isNew ? EMPTY_STORE_BYTES : 0) + (hasLock ? 0 : LOCK_BYTES);
  if (needed === 0) return;
  const free = spaceLeft(existingParent(directory));
  if (free >= needed) return;
  throw new StoreSpaceError(
    `no space left on device for the store in ${directory}: opening it needs ${needed} ` +
      `bytes, but only ${free} are available; free some disk space and try again`,
  );
}

/**
 * Why rows could not be written, and what to do. LMDB reports an input/output error when the disk
 * accepts only a part of them.
 */
export function writeFailure(directory: string, cause: unknown): BackendError {
  return new BackendError(
    `write ${join(directory, DATA_FILE)}: ${writeProblem(directory, cause)}; check the disk ` +
      "(space, hardware, mount) and restart the member: it continues from its WAL",
    { cause },
  );
}

function writeProblem(directory: string, cause: unknown): string {
  const text = errorText(cause);
  try {
    const free = spaceLeft(directory);
    return free < FULL_BYTES ? `no space left on device (${free} bytes are free, ${text})` : text;
  } catch {
    // A failing disk may not report its free space either; the reason of the failed write matters
    // more.
    return text;
  }
}

/** The bytes available to us on the disk of this directory; infinite if it reports no size, like ramfs. */
export function spaceLeft(directory: string): number {
  const { blocks, bavail, bsize } = fs.statfsSync(directory);
  return blocks === 0 ? Number.POSITIVE_INFINITY : bavail * bsize;
}

/** The directory itself, or its nearest existing parent. */
function existingParent(directory: string): string {
  return fs.existsSync(directory) ? directory : existingParent(join(directory, ".."));
}
