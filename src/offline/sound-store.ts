// SPDX-License-Identifier: Apache-2.0
//
// LMDB maps its file and trusts every number in it: corruption kills the process without a message. So
// all pages are checked before a tool opens a store.

import type { Disk } from "../base/contracts/disk.ts";
import { OperatingError } from "../base/operating-error.ts";
import { CorruptionError, readStore } from "../core/backend/index.ts";
import { type ReportProgress, throttleProgress } from "../member/conversion/progress.ts";
import { MeteredDisk } from "./metered-disk.ts";

const REMEDY =
  "run `util check` for details, and restore the data directory from a copy or a snapshot, or " +
  "run `util recover --salvage`";

/** Throws an `OperatingError` if a page of the store's file is invalid. Reports the progress. */
export function requireSoundStore(
  disk: Disk,
  path: string,
  report: ReportProgress = () => {},
): void {
  if (disk.stat(path)?.isDirectory === true) {
    throw new OperatingError(
      `${path} is a directory, but should be the file of the store; ${REMEDY}`,
    );
  }
  const metered = new MeteredDisk(disk, [{ path, times: 1 }], throttleProgress(report));
  const file = metered.open(path, "read");
  try {
    readStore(file).check((problem) => {
      throw corrupt(path, problem);
    });
  } catch (cause) {
    if (!(cause instanceof CorruptionError)) throw cause;
    throw corrupt(path, cause.message);
  } finally {
    file.close();
  }
}

function corrupt(path: string, problem: string): OperatingError {
  return new OperatingError(`the store ${path} is corrupt: ${problem}; ${REMEDY}`);
}
