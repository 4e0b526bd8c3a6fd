// SPDX-License-Identifier: Apache-2.0

import { choiceText, markDiverged } from "../../member/index.ts";
import type { MemberBase } from "./base.ts";

/** Ends the member, and keeps its next starts from taking part until the operator has chosen. */
export function stopAsDiverged({ disk, paths, member }: MemberBase, cause: string): Error {
  const error = new Error(
    `${cause}. It has stopped, and keeps its data: ${choiceText(paths.data)}`,
  );
  try {
    markDiverged(disk, paths, error.message);
  } finally {
    member.fail(error);
  }
  return error;
}

export function stopForOtherLog(base: MemberBase, leader: bigint, index: number): void {
  stopAsDiverged(
    base,
    `the leader ${leader.toString(16)} lacks writes that this member has committed: their histories differ at entry ` +
      `${index}, as when the disks of other members return from older copies. This member may have the only copy`,
  );
}
