// SPDX-License-Identifier: Apache-2.0

import { durationText } from "../../base/duration-text.ts";
import type { Role, Turn, TurnTimes } from "../replica/index.ts";

/** What a request waits for: the log, a read index, or neither. */
export type RequestKind = "write" | "read" | "other";

/** When a request came, and what it waits for. */
export interface RequestTimes {
  readonly startedMs: number;
  /** The turn that handles it; undefined if it needs none. */
  readonly turn: Turn | undefined;
  /** When its work began, if it takes several turns; NaN otherwise. */
  readonly reachedMs: number;
}

export interface TimeSpent {
  /** The stages of a request, in order. */
  readonly stages: string;
  /** Why the longest stage was slow, and where to look. */
  readonly cause: string;
}

type Stage = "queue" | "read index" | "log" | "apply" | "answer";

const causes: Readonly<Record<Exclude<Stage, "log">, string>> = {
  queue:
    "this member was busy with other requests: check its CPU usage, and requests for many keys",
  "read index":
    "the leader was slow to confirm its leadership: check the network between the members, " +
    "and the leader's CPU usage",
  apply:
    "this request or those before it read or change a lot of data: use limits and smaller " +
    "transactions",
  answer: "the responses are large: request fewer keys at once",
};

/**
 * The stages of a slow request with their durations, computed when it is answered. `work` is the
 * cause to name if applying took longest.
 */
export function timeSpent(
  times: RequestTimes,
  way: RequestKind,
  turns: TurnTimes,
  role: Role,
  nowMs: number,
  work = causes.apply,
): TimeSpent {
  const stages = stagesOf(times, way, turns, nowMs);
  const [longest] = stages.toSorted(([, a], [, b]) => b - a)[0] ?? ["apply"];
  const text = stages.map(([name, ms]) => `${name} ${durationText(Math.max(ms, 0))}`).join(", ");
  const hadLeader = turns.leaderSinceMs <= times.startedMs;
  const isAgreement = longest === "log" || longest === "read index";
  if (!hadLeader && isAgreement) {
    return {
      stages: text,
      cause: "there was no leader, or it changed: check the server log for elections",
    };
  }
  if (longest === "apply") return { stages: text, cause: work };
  return {
    stages: text,
    cause: longest === "log" ? causeOfLog(times, role, nowMs) : causes[longest],
  };
}

function stagesOf(
  { startedMs, turn, reachedMs }: RequestTimes,
  way: RequestKind,
  turns: TurnTimes,
  nowMs: number,
): (readonly [Stage, number])[] {
  // Requests that need no turn are answered at once.
  if (turn === undefined || Number.isNaN(turn.beganMs)) return [["apply", nowMs - startedMs]];
  const queue = ["queue", turn.beganMs - startedMs] as const;
  const isLong = !Number.isNaN(reachedMs);
  if (way !== "write") {
    const reached = isLong ? reachedMs : turns.answersMs;
    const wait = way === "read" ? ([["read index", reached - turn.beganMs]] as const) : [];
    return [queue, ...wait, ["apply", nowMs - (way === "read" ? reached : turn.beganMs)]];
  }
  const agreed = Math.max(isLong ? reachedMs : turns.beganMs, turn.durableMs || 0);
  const applied = isLong ? nowMs : Math.max(turns.answersMs, agreed);
  return [
    queue,
    ["log", agreed - turn.beganMs],
    ["apply", applied - agreed],
    ["answer", nowMs - applied],
  ];
}

/** Either this member's disk was slow, or the other members were. */
function causeOfLog({ turn }: RequestTimes, role: Role, nowMs: number): string {
  const beganMs = turn?.beganMs ?? nowMs;
  const diskMs = (turn?.durableMs || beganMs) - beganMs;
  if (role === "alone" || diskMs > (nowMs - beganMs) / 2) {
    return "the disk was slow to store it: check etcd_disk_wal_fsync_duration_seconds";
  }
  return role === "leader"
    ? "the other members were slow to store it: check their disks, and the network to them"
    : "the leader was slow to replicate it: check the network to the leader, and the disks of " +
        "the members";
}
