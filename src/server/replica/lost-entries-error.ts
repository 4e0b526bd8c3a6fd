// SPDX-License-Identifier: Apache-2.0

import type { LostEntriesEffect } from "../../core/replica/index.ts";

/** The member's data is older than what it has acknowledged; the message names the remedy. */
export class LostEntriesError extends Error {
  override readonly name = "LostEntriesError";

  constructor({ lastIndex, acknowledgedIndex }: LostEntriesEffect, memberId: bigint) {
    super(
      `the WAL of this member ends at entry ${lastIndex}, but it has confirmed entry ` +
        `${acknowledgedIndex} to its cluster: its disk or machine was restored from a copy, or this ` +
        "directory is a copy of another member's. Delete a copy. Start a member that was restored with " +
        `--rejoin, or replace member ${memberId.toString(16)}`,
    );
  }
}
