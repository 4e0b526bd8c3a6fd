// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";
import type { ClusterState } from "./cluster-state.ts";

export type Word = "WELL" | "DEGRADED" | "NO QUORUM" | "ASKING" | "UNKNOWN";

/** Whether the cluster is healthy, with the most important reason in one line. */
export interface Verdict {
  readonly word: Word;
  readonly text: string;
}

export function verdictOf(state: ClusterState): Verdict {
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
  const count =
    remote === 0
      ? `${present.length} of ${members.length} ${answer(members.length)}`
      : `${present.length - remote} of ${members.length} ${answer(members.length)} here, ${remote} elsewhere`;
  if (spare < 0) return { word: "NO QUORUM", text: `${count}, ${quorum} are needed` };
  if (state.leader === undefined) return { word: "DEGRADED", text: `${count}, but none leads` };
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
  const text = `${start}, ${spare === 0 ? "no" : spare} more may fail${note}`;
  return { word: isWhole ? "WELL" : "DEGRADED", text };
}

function answer(count: number): string {
  return count === 1 ? "member answers" : "members answer";
}
