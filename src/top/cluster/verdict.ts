// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";
import type { ClusterState } from "./cluster-state.ts";

export type Word = "WELL" | "DEGRADED" | "NO QUORUM" | "ASKING" | "UNKNOWN";

/** Whether the cluster is healthy, with the most important reason in one line. */
export interface Verdict {
  readonly word: Word;
  readonly text: string;
}

interface Wording {
  /** @param remote the members that are connected to their peers, but unreachable from here */
  readonly count: (responding: number, total: number, remote: number) => string;
  readonly tolerance: (failures: number) => string;
  readonly noLeader: string;
}

/** The text of `top --once`, which scripts may match. */
export const PRINTED: Wording = {
  count: (responding, total, remote) =>
    `${responding} of ${total} ${total === 1 ? "member answers" : "members answer"}${remote === 0 ? "" : ` here, ${remote} elsewhere`}`,
  tolerance: (failures) => `${failures === 0 ? "no" : failures} more may fail`,
  noLeader: "but none leads",
};

/** The text of the live view. */
export const LIVE: Wording = {
  count: (responding, total, remote) =>
    `${responding + remote}/${total} up${remote === 0 ? "" : ` (${remote} unreachable from here)`}`,
  tolerance: (failures) => `tolerates ${failures} ${failures === 1 ? "failure" : "failures"}`,
  noLeader: "no leader",
};

export function verdictOf(state: ClusterState, wording: Wording = PRINTED): Verdict {
  const { members } = state;
  if (state.problem !== "") return { word: "UNKNOWN", text: state.problem };
  if (members.length === 0) return { word: "ASKING", text: "no member has answered yet" };
  const asked = members.filter(({ presence }) => presence === "asked").length;
  const present = members.filter(({ presence }) => presence === "answers" || presence === "remote");
  if (asked > 0) {
    return { word: "ASKING", text: `${present.length} of ${members.length} members have answered` };
  }
  const voters = members.filter(({ isLearner }) => !isLearner).length;
  const quorum = majorityOf(voters);
  const spare = present.filter(({ isLearner }) => !isLearner).length - quorum;
  const remote = present.filter(({ presence }) => presence === "remote").length;
  const count = wording.count(present.length - remote, members.length, remote);
  if (spare < 0) return { word: "NO QUORUM", text: `${count}, ${quorum} are needed` };
  if (state.leader === undefined)
    return { word: "DEGRADED", text: `${count}, ${wording.noLeader}` };
  if (state.diverged.length > 0) {
    return { word: "DEGRADED", text: `data has diverged on ${state.diverged.join(", ")}` };
  }
  const stalled = members.filter(({ measured }) => measured?.metrics.isStalled);
  if (stalled.length > 0) {
    const names = stalled.map(({ name }) => name).join(", ");
    return { word: "DEGRADED", text: `${count}, the disk is stalled on ${names}` };
  }
  const isWhole = present.length === members.length;
  if (isWhole && state.alarms.length > 0) {
    return { word: "DEGRADED", text: `${count}, alarm ${state.alarms.join(" and ")}` };
  }
  const failing = members.filter(({ measured }) => measured?.metrics.isBackupFailing);
  if (isWhole && failing.length > 0) {
    const names = failing.map(({ name }) => name).join(", ");
    return { word: "DEGRADED", text: `${count}, backups fail on ${names}` };
  }
  const fresh = members.filter(({ presence }) => presence === "new");
  const [first] = fresh;
  const missing = fresh.length === 1 ? `${first?.name} has` : `${fresh.length} members have`;
  const isOnlyNew = fresh.length > 0 && present.length + fresh.length === members.length;
  const start = isOnlyNew ? `${missing} not started` : count;
  // A member that reports corruption still serves, so the status stays.
  const affected = members.filter(({ measured }) => measured?.metrics.corruptFile !== undefined);
  const names = affected.map(({ name }) => name).join(", ");
  const note = affected.length === 0 ? "" : `, corruption was found on ${names}`;
  const text = `${start}, ${wording.tolerance(spare)}${note}`;
  return { word: isWhole ? "WELL" : "DEGRADED", text };
}
