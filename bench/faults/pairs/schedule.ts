// SPDX-License-Identifier: Apache-2.0
// What a seed does to a cluster of three members. Member 0 leads at the start.

import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";

export const MEMBERS = [0, 1, 2] as const;
/** All faults have ended by then. */
export const SCHEDULE_MS = 24_000;
const LENGTHS_MS = { short: 6000, long: 18_000, repeating: 2500 } as const;
export const REPEAT_MS = 6000;
/** The second fault begins this much after the first, so that they overlap. */
const SECOND_AFTER_MS = [0, 3000] as const;
const SINGLE_PERCENT = 30;
const HEAVY_PERCENT = 40;

/** `disk` stops the file systems of both the WAL and the store. */
export type FaultKind = "disk" | "wal" | "store" | "link" | "isolation" | "pause" | "kill";
/** Stalls are more frequent, because there etcdx differs most from etcd. */
const KINDS: readonly FaultKind[] = [
  ...(["disk", "disk", "wal", "wal", "store", "store"] as const),
  ...(["link", "link", "isolation", "pause", "kill"] as const),
];

export interface ScheduledFault {
  readonly kind: FaultKind;
  /** A link has two. `leader` is whoever leads at each repetition. */
  readonly members: readonly number[] | "leader";
  readonly pattern: keyof typeof LENGTHS_MS;
  readonly startMs: number;
  /** Of each repetition. */
  readonly lengthMs: number;
}

export interface Schedule {
  readonly faults: readonly ScheduledFault[];
  /** With few, a member that falls behind needs a snapshot; with many, it needs entries. */
  readonly catchupEntries: number;
  /** Whether member 1 has enough load to become busy while its requests wait. */
  readonly isHeavy: boolean;
}

export const isDiskFault = ({ kind }: Pick<ScheduledFault, "kind">): boolean =>
  kind === "disk" || kind === "wal" || kind === "store";

function drawFault(random: SeededRandom, startMs: number): ScheduledFault {
  const kind = random.pick(KINDS);
  const patterns = ["short", "long", "long", "repeating"] as const;
  // A restart takes longer than the time between two repetitions.
  const pattern = random.pick(kind === "kill" ? patterns.slice(0, -1) : patterns);
  const timing = { kind, pattern, startMs, lengthMs: LENGTHS_MS[pattern] };
  if (kind === "link") {
    const other = random.pick([1, 2, 2, 0]);
    return { ...timing, members: MEMBERS.filter((at) => at !== other) };
  }
  if (isDiskFault(timing) && random.chance(10)) return { ...timing, members: MEMBERS };
  const member = random.pick([0, 0, 1, 2]);
  return { ...timing, members: member === 0 && pattern === "repeating" ? "leader" : [member] };
}

export function scheduleOf(seed: number): Schedule {
  const random = new SeededRandom(seed);
  const faults = [drawFault(random, 0)];
  if (!random.chance(SINGLE_PERCENT)) faults.push(drawFault(random, random.pick(SECOND_AFTER_MS)));
  const catchupEntries = random.pick([50, 5000]);
  return { faults, catchupEntries, isHeavy: random.chance(HEAVY_PERCENT) };
}

export function describeSchedule({ faults, catchupEntries, isHeavy }: Schedule): string {
  const describe = ({ kind, members, pattern, startMs }: ScheduledFault): string => {
    const who = members === "leader" ? "the leader" : members.join("+");
    return `${pattern} ${kind} of ${who}${startMs > 0 ? ` after ${startMs / 1000} s` : ""}`;
  };
  const conditions = [`${catchupEntries} catch-up entries`, ...(isHeavy ? ["heavy load"] : [])];
  return [...faults.map(describe), ...conditions].join(", ");
}
