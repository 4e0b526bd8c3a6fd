// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";
import {
  observes,
  spareVoters,
  titleOf,
  votersOf,
  withoutObservers,
} from "../../doctor/diagnosis/index.ts";
import type { ClusterState } from "../../doctor/facts/index.ts";
import { problemsOf } from "./member-advice.ts";

export type Word = "HEALTHY" | "DEGRADED" | "NO QUORUM" | "ASKING" | "UNKNOWN";

/** Words the findings as one line. */
export function statusLine(state: ClusterState): { word: Word; text: string } {
  if (state.problem !== "") return { word: "UNKNOWN", text: state.problem };
  const facts = withoutObservers(state.facts(Date.now()));
  const total = facts.members.length;
  if (total === 0) return { word: "ASKING", text: "no member has answered yet" };
  const [up = [], remote = [], fresh = []] = ["up", "unreachable", "unstarted"].map((wanted) =>
    facts.members.filter(({ state }) => state === wanted).map(({ name }) => name),
  );
  const present = up.length + remote.length;
  if (facts.members.some((member) => member.state === "unknown" && !observes(member, facts)))
    return { word: "ASKING", text: `${present} of ${total} members have answered` };
  const count = `${present}/${total} up${remote.length ? ` (${remote.length} unreachable from here)` : ""}`;

  const problems = problemsOf(state);
  const briefOf = (finding: (typeof problems)[number]): string => {
    const names = problems
      .filter(({ summary }) => summary === finding.summary)
      .map(({ member }) => member?.name);
    return finding.brief?.(names.join(", ")) ?? titleOf(finding);
  };
  const degrading = problems.filter(
    ({ severity, degrades }) => degrades ?? severity === "critical",
  );
  // While members are missing, the line says how many more may fail, unless the data or a disk is at
  // fault, or that number would count on a member that hangs.
  const cause = degrading.find(
    ({ severity, check, isAlarm, member }) =>
      present === total ||
      (check === "members" ? member?.state === "unreachable" : severity === "critical" && !isAlarm),
  );
  const spare = spareVoters(facts);
  if (cause?.check === "quorum") {
    if (spare >= 0) return { word: "DEGRADED", text: `${count}, no leader` };
    return {
      word: "NO QUORUM",
      text: `${count}, ${majorityOf(votersOf(facts).length)} are needed`,
    };
  }
  if ((cause?.check === "alarms" || cause?.check === "hashes") && facts.diverged?.length)
    return { word: "DEGRADED", text: `data has diverged on ${facts.diverged.join(", ")}` };
  if (cause !== undefined) return { word: "DEGRADED", text: `${count}, ${briefOf(cause)}` };
  const unstarted = `${fresh.length === 1 ? `${fresh[0]} has` : `${fresh.length} members have`} not started`;
  const tolerance = `tolerates ${spare} ${spare === 1 ? "failure" : "failures"}`;
  const note = problems.find(({ check, brief }) => check === "scrubs" && brief);
  const start = fresh.length > 0 && present + fresh.length === total ? unstarted : count;
  const text = `${start}, ${tolerance}${note ? `, ${briefOf(note)}` : ""}`;
  return { word: degrading.length > 0 ? "DEGRADED" : "HEALTHY", text };
}
