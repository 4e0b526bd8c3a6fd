// SPDX-License-Identifier: Apache-2.0

import { redirectCause } from "../../doctor/diagnosis/index.ts";
import {
  type ClusterState,
  errorsIn,
  type MemberState,
  type Metrics,
  quotaOf,
  roleOf,
} from "../../doctor/facts/index.ts";
import { type Row, row } from "../row.ts";
import {
  bytesText,
  countText,
  escapeForTerminal,
  fitLeft,
  fitUrl,
  millisecondsText,
  spanText,
  widthOf,
} from "../text.ts";
import { redirectReasonOf } from "./member-advice.ts";

const LABEL_WIDTH = 16;
const OWNERS_SHOWN = 3;
const PREFIXES_SHOWN = 3;

/** Everything known about one member, one fact per row. */
export function memberDetails(
  member: MemberState,
  state: ClusterState,
  nowMs: number,
  columns: number,
): Row[] {
  const { status } = member;
  const { disk, memory, lastBackupMs, release, prefixes = [] } = member.measured?.metrics ?? {};
  const isUseCounted = member.measured?.metrics.isEtcdx === true;
  const quota = quotaOf(member);
  const ofQuota = quota === undefined ? "" : ` of ${bytesText(quota)}`;
  const errors = status === undefined ? [] : errorsIn(status);
  const reason = redirectReasonOf(member);
  const facts: readonly (readonly [string, string | undefined])[] = [
    ["Status", presenceText(member, nowMs)],
    ["Role", roleOf(member)],
    ["Clients", reason && `redirected: ${redirectCause(reason)}`],
    ["ID", member.id.toString(16)],
    ["Client URLs", escapeForTerminal(member.urls.join(" "))],
    ["Peer URLs", escapeForTerminal(member.peerUrls.join(" "))],
    [
      "Version",
      status && escapeForTerminal(status.version) + (release ? ` (etcdx ${release})` : ""),
    ],
    [
      "Storage version",
      status?.storageVersion ? escapeForTerminal(status.storageVersion) : undefined,
    ],
    ["Term", status && countText(status.raftTerm)],
    ["Committed index", status && countText(status.raftIndex)],
    ["Applied index", status && countText(status.raftAppliedIndex)],
    ["Database in use", status && bytesText(status.dbSizeInUse) + (isUseCounted ? ofQuota : "")],
    ["Database size", status && bytesText(status.dbSize) + (isUseCounted ? "" : ofQuota)],
    ["Disk", disk && `${bytesText(disk.usedBytes)} of ${bytesText(disk.limitBytes)} in use`],
    ...prefixes.slice(0, PREFIXES_SHOWN).map(({ prefix, usedBytes, limitBytes }) => {
      return [
        "Prefix quota",
        `${prefix} ${bytesText(usedBytes)} of ${bytesText(limitBytes)}`,
      ] as const;
    }),
    ["Memory", memoryText(memory)],
    [
      "Last backup",
      lastBackupMs === undefined ? undefined : `${spanText(nowMs - lastBackupMs)} ago`,
    ],
    ["Alarms", state.alarmsOf(member.id).join(" ") || "none"],
    ["Errors", errors.length === 0 ? undefined : escapeForTerminal(errors.join("; "))],
  ];
  return [
    row(` MEMBER ${member.name}`, { bold: true }),
    ...facts.flatMap(([label, text]) => (text === undefined ? [] : factRows(label, text, columns))),
  ];
}

/** URLs that do not fit beside their label get rows of their own, since a cut port reads as another. */
function factRows(label: string, text: string, columns: number): Row[] {
  const head = { text: ` ${fitLeft(label, LABEL_WIDTH)}`, dimColor: true };
  if (!label.endsWith("URLs") || widthOf(head.text + text) <= columns) return [[head, { text }]];
  return [[head], ...text.split(" ").map((url) => row(`   ${fitUrl(url, columns - 3)}`))];
}

function memoryText(owners: Metrics["memory"] = []): string | undefined {
  if (owners.length === 0) return undefined;
  const total = owners.reduce((sum, [, bytes]) => sum + bytes, 0);
  const largest = owners
    .slice(0, OWNERS_SHOWN)
    .map(([owner, bytes]) => `${owner.replaceAll("_", " ")} ${bytesText(bytes)}`);
  return `${bytesText(total)}: ${largest.join(", ")}`;
}

function presenceText(
  { presence, answerMs, problem, lostAtMs, urls }: MemberState,
  nowMs: number,
): string {
  switch (presence) {
    case "up":
      return `responds in ${millisecondsText(answerMs)}`;
    case "unstarted":
      return "was added, and has not started yet";
    case "unknown":
      return urls.length === 0 ? "has no client URL" : "connecting";
    case "unreachable":
      return `unreachable from here (${problem}), but connected to the other members`;
    case "down":
      return `unreachable for ${spanText(nowMs - lostAtMs)}: ${problem}`;
  }
}
