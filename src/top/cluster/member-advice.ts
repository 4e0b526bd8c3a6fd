// SPDX-License-Identifier: Apache-2.0

import { shellWord } from "../../base/shell-word.ts";
import { emptyRow, type Row, row } from "../row.ts";
import { countText, escapeForTerminal, spanText } from "../text.ts";
import type { ClusterState } from "./cluster-state.ts";
import { CLOCKS_APART_MS, countedBytes, type MemberState, quotaOf } from "./member-state.ts";

/** From this number of entries on a member is behind. */
export const LAG_SLOW = 1000;
/** The part of the quota from which on it is short. */
export const QUOTA_SHORT = 0.8;

/** What is wrong with a member and what to do, with a command that is ready to run. */
export interface Advice {
  readonly text: string;
  readonly command: string;
}

/** The most urgent advice; undefined for a member that is well. */
export function adviceFor(member: MemberState, state: ClusterState): Advice | undefined {
  const { id, name, presence } = member;
  if (presence === "new") {
    const text = "It was added and has not started: start it, or remove it again:";
    return { text, command: `etcdx ctl member remove ${id.toString(16)}` };
  }
  if (presence === "silent") {
    const [word, url] = [name, escapeForTerminal(member.peerUrls[0] ?? "URL")].map(shellWord);
    const command = `etcdx ctl member replace ${word} ${word} --peer-urls=${url}`;
    return { text: "It is down: start it. If its machine or its data are lost:", command };
  }
  return presence === "answers" ? adviceForRunning(member, state) : undefined;
}

function adviceForRunning(member: MemberState, state: ClusterState): Advice | undefined {
  const alarms = state.alarmsOf(member.id);
  if (alarms.includes("CORRUPT") || state.diverged.includes(member.name)) {
    const text = "Its data may differ from the others' (? for help). To find out:";
    return { text, command: "etcdx ctl endpoint hashkv --cluster" };
  }
  if (member.measured?.metrics.isStalled) {
    const text = "Its disk is stalled; its server log has the details. On its machine:";
    return { text, command: "iostat -x 1" };
  }
  if (alarms.includes("NOSPACE")) {
    const text = "Its quota is used up. Compact the history, and delete keys if necessary:";
    return { text, command: "etcdx ctl compaction --physical" };
  }
  const corruptFile = member.measured?.metrics.corruptFile;
  if (corruptFile !== undefined) {
    const text = `It has found corruption in ${escapeForTerminal(corruptFile)}; see its server log. Check its disk:`;
    return { text, command: "dmesg --level=err,warn" };
  }
  if (countedBytes(member) >= QUOTA_SHORT * (quotaOf(member) ?? Number.POSITIVE_INFINITY)) {
    const text = "Its quota is nearly used up. The largest folders:";
    return { text, command: "etcdx ctl du /" };
  }
  if (member.measured?.metrics.isBackupFailing) {
    const text =
      "It fails to save or upload backups; its server log has the cause. On its machine:";
    return { text, command: "etcdx util snapshot list BACKUP_DIR" };
  }
  const aheadMs = clockAheadMs(member, state.members);
  if (Math.abs(aheadMs) >= CLOCKS_APART_MS) {
    const side = aheadMs > 0 ? "ahead of" : "behind";
    const text = `Its clock is ${spanText(Math.abs(aheadMs))} ${side} the others'. On its machine:`;
    return { text, command: "timedatectl set-ntp true" };
  }
  const lag = lagOf(member, state.members);
  if (lag < LAG_SLOW) return undefined;
  const text = `It is ${countText(lag)} entries behind. If that grows, its disk or network is too slow:`;
  return { text, command: "etcdx ctl endpoint status --cluster" };
}

/** The log entries that others have and this member has not applied yet. */
export function lagOf({ status }: MemberState, members: readonly MemberState[]): number {
  const index = Math.max(0, ...members.map((member) => member.status?.raftIndex ?? 0));
  return Math.max(index - (status?.raftAppliedIndex ?? index), 0);
}

/** How far the member's clock is ahead of the one in the middle. */
function clockAheadMs({ measured }: MemberState, members: readonly MemberState[]): number {
  const clocks = members.flatMap((member) => member.measured?.metrics.clockAheadMs ?? []);
  const middle = clocks.sort((one, other) => one - other)[Math.floor((clocks.length - 1) / 2)];
  return (measured?.metrics.clockAheadMs ?? middle ?? 0) - (middle ?? 0);
}

export function adviceRows(advice: Advice | undefined): Row[] {
  if (advice === undefined) return [];
  return [emptyRow, row(` ${advice.text}`), row(`   ${advice.command}`, { bold: true })];
}
