// SPDX-License-Identifier: Apache-2.0
//
// A store whose pages are intact, but whose keys a majority of the members has contradicted.

import { join } from "node:path";
import type { Disk } from "../base/contracts/disk.ts";
import { readSmallFile } from "../base/small-file.ts";
import { CorruptionError } from "../core/backend/index.ts";

/** A stored format: `member/corrupt` has this text. Never change it. */
export const OUTVOTED_TEXT = "differ from those of a majority of the members";

/** As a mismatch, the finding does not suspend compactions. */
export function outvotedError(keys = "its keys"): CorruptionError {
  const error = new CorruptionError(`${keys} ${OUTVOTED_TEXT}`);
  return Object.assign(error, { isMismatch: true, isOutvoted: true });
}

/** @param member the directory `member` */
export function isMarkedOutvoted(disk: Disk, member: string): boolean {
  const path = join(member, "corrupt");
  return disk.stat(path) !== undefined && readSmallFile(disk, path).includes(OUTVOTED_TEXT);
}
