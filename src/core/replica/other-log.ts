// SPDX-License-Identifier: Apache-2.0
//
// Raft relies on every leader having all committed entries. That fails when the disks of a quorum return
// from older copies, and Raft does not notice, since it never compares committed entries.
//
// For example, a follower has committed the entries up to 25 in term 3. The two others return with the
// entries up to 8, and one of them leads term 3 again. It sends its own entries from 9 on. Raft would
// ignore them, acknowledge 25, and continue with entry 26 of the other log.

import { equalBytes } from "../../base/bytes.ts";
import { type BasicStatus, type Message, MessageType, type RawNode } from "../raft/index.ts";

/** Each member writes the entries of a bootstrap or a restore itself, so their bytes may differ. */
const INITIAL_TERM = 1;

type OwnLog = Pick<RawNode, "termOf" | "entryAt">;

/** The index at which a leader's message contradicts the committed entries of this member, if it does. */
export function contradictedIndex(
  message: Message,
  { term, commit }: Pick<BasicStatus, "term" | "commit">,
  log: OwnLog,
): number | undefined {
  // A deposed leader may well lack later entries.
  if (message.term < term) return undefined;
  if (message.type === MessageType.MsgSnap) {
    const { index = 0, term: last = 0 } = message.snapshot?.metadata ?? {};
    return isOtherTerm(index, last, commit, log) ? Math.min(index, commit) : undefined;
  }
  if (message.type !== MessageType.MsgApp) return undefined;
  if (isOtherTerm(message.index, message.logTerm, commit, log))
    return Math.min(message.index, commit);
  for (const entry of message.entries) {
    if (entry.index > commit) break;
    if (isOtherTerm(entry.index, entry.term, commit, log)) return entry.index;
    const own = entry.term > INITIAL_TERM ? log.entryAt(entry.index) : undefined;
    if (own !== undefined && !equalBytes(own.data, entry.data)) return entry.index;
  }
  return undefined;
}

/** Terms never decrease along a log, which also judges the entries that are no longer in memory. */
function isOtherTerm(index: number, term: number, commit: number, log: OwnLog): boolean {
  if (index > commit) return term < log.termOf(commit);
  const known = log.termOf(index);
  return known === 0 ? term > log.termOf(commit) : term !== known;
}
