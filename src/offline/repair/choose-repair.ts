// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { majorityOf } from "../../base/majority.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { EMPTY_GENERATION, generationOf, isTimelineId } from "../../core/archive/index.ts";
import { openMemoryBackend } from "../../core/backend/index.ts";
import { ClusterMembership, formatId, type Member } from "../../core/membership/index.ts";
import { decodeConfChange, EntryType } from "../../core/raft/index.ts";
import { memberChangeOf } from "../../core/replica/index.ts";
import {
  compareEnds,
  endOf,
  hasAllCommitted,
  planRepair,
  type RepairPlan,
} from "../../core/startup/index.ts";
import { type LogRun, runEntries } from "../../core/wal/index.ts";
import { isOwnStore } from "../check/check-store.ts";
import type { OtherSources } from "../salvage/salvage-store.ts";
import { refuseContradiction } from "./contradiction.ts";
import type { FoundStore, Remains } from "./inspect-data-dir.ts";

export interface Plan extends RepairPlan<FoundStore, LogRun> {
  readonly others: OtherSources;
}

/** What a new cluster is made of, and what follows from that. */
export interface Repair {
  readonly plan: Plan;
  /** The directory with the last entry; the new member continues its member. */
  readonly source: Remains;
  /** All directories that the plan reads, in the order of their use. */
  readonly used: readonly Remains[];
  readonly members: readonly Member[];
  /** The last entry that any directory knows to be committed. It may lie after the plan's end. */
  readonly commit: number;
  /** Whether it is proven that no acknowledged write is missing. */
  readonly isComplete: boolean;
  /** Later entries that cannot be applied, since entries before them are missing. */
  readonly dropped: readonly { readonly from: number; readonly run: LogRun }[];
  /** The last entry that `--salvage` would reach, if that is a later one. */
  readonly salvageEnd: number | undefined;
  /** Whether a quorum of the members could start with their directories as they are. */
  readonly canResume: boolean;
}

/** Throws an `OperatingError` if nothing can be recovered, or the directories are of several clusters or timelines. */
export function chooseRepair(disk: Disk, all: readonly Remains[], maySalvage: boolean): Repair {
  refuseStrangers(all);
  refuseContradiction(disk, all);
  const runs = all.flatMap((remains) => remains.runs);
  // Of equal stores, that of the most up-to-date member is used, so that one directory is enough.
  const ranked = all.toSorted((a, b) => compareEnds(b.end ?? NO_ENTRY, a.end ?? NO_ENTRY));
  const [plan, salvage] = [bestPlan(ranked, maySalvage), bestPlan(ranked, true)];
  if (plan === undefined) {
    const problems = all.flatMap((remains) => remains.problems).join("; ");
    const remedy = salvage ? "add --salvage to recover what is intact, use" : "use";
    throw new OperatingError(
      `none of the directories can be recovered: ${problems}; ${remedy} a copy of one, or restore a backup`,
    );
  }
  const used = usedBy(plan, all);
  const commit = Math.max(plan.store?.index ?? 0, ...runs.map((run) => run.commit));
  const { members, configurations } = membersOf(disk, plan, commit);
  const witnesses = all.flatMap(({ identity, end }) =>
    identity && end ? { id: identity.member, end } : [],
  );
  const voters = votersOf(members);
  const canStart = ({ id }: Member): boolean =>
    all.some((each) => each.identity?.member === id && each.end && each.problems.length === 0);
  // An old copy of a member's directory shows nothing about what that member has acknowledged since.
  const mayBeLater = all.some(({ stores }) =>
    stores.some(
      (store) => store !== plan.store && (!store.hasPosition || store.index > plan.end.index),
    ),
  );
  return {
    plan,
    source: used.at(-1) as Remains,
    used: [...new Set(used)],
    members,
    commit,
    isComplete:
      !mayBeLater &&
      commit <= plan.end.index &&
      hasAllCommitted(plan.end, witnesses, configurations),
    dropped: runs
      .filter((run) => run.last > run.base && compareEnds(endOf(run), plan.end) > 0)
      .map((run) => ({ run, from: Math.min(run.last, Math.max(run.base, plan.end.index) + 1) })),
    salvageEnd: salvage && compareEnds(salvage.end, plan.end) > 0 ? salvage.end.index : undefined,
    canResume: voters.filter(canStart).length >= majorityOf(voters.length),
  };
}

/** A store with a flaw is used only if that recovers later entries. */
function bestPlan(all: readonly Remains[], maySalvage: boolean): Plan | undefined {
  const runs = all.flatMap((remains) => remains.runs);
  const stores = all.flatMap((remains) => remains.stores);
  const placed = stores.filter(({ hasPosition }) => hasPosition);
  const choices = [
    placed.filter(({ needsSalvage, mismatch }) => !needsSalvage && mismatch === undefined),
    placed.filter(({ needsSalvage }) => !needsSalvage),
    maySalvage ? placed : [],
  ];
  const plans = choices.flatMap((choice) => planRepair(choice, runs) ?? []);
  const [best] = plans.toSorted((a, b) => compareEnds(b.end, a.end));
  // No entry can be applied to a store whose position is unknown.
  const plan = best ?? planRepair<FoundStore, LogRun>(maySalvage ? stores : [], []);
  const others = stores
    .map(({ path }) => path)
    .filter((path) => path !== plan?.store?.path && isOwnStore(path));
  return plan && { ...plan, others: { stores: others, runs } };
}

const NO_ENTRY = { index: 0, term: 0 };

export function votersOf(members: readonly Member[]): readonly Member[] {
  return members.filter(({ isLearner }) => !isLearner);
}

function usedBy({ store, steps }: Plan, all: readonly Remains[]): Remains[] {
  return [
    ...all.filter(({ stores }) => store !== undefined && stores.includes(store)),
    ...steps.flatMap(({ run }) => all.filter(({ runs }) => runs.includes(run))),
  ];
}

/** What the directories of one Raft log agree on, if they know it. A restore can repeat a cluster ID. */
const TRAITS: readonly (readonly [of: string, read: (remains: Remains) => string | undefined])[] = [
  ["clusters", ({ identity }) => identity && formatId(identity.cluster)],
  ["timelines", ({ timelineId }) => knownTimeline(timelineId)],
  ["timelines", ({ timelineId, isForked }) => (isForked ? undefined : beginningOf(timelineId))],
  [
    "timelines",
    ({ initialFingerprint }) => initialFingerprint && `began with state ${initialFingerprint}`,
  ],
];

/** A member that has joined takes the bare cluster ID if no peer tells it the timeline. */
function knownTimeline(timelineId: string | undefined): string | undefined {
  return isTimelineId(timelineId) && generationOf(timelineId) > 0 ? timelineId : undefined;
}

function beginningOf(timelineId: string | undefined): string | undefined {
  if (timelineId === "bootstrapped" || timelineId === "restored") return timelineId;
  const timeline = knownTimeline(timelineId);
  return timeline && (generationOf(timeline) === EMPTY_GENERATION ? "bootstrapped" : "restored");
}

function refuseStrangers(all: readonly Remains[]): void {
  for (const [of, read] of TRAITS) {
    const known = all.filter((each) => read(each) !== undefined);
    if (new Set(known.map(read)).size <= 1) continue;
    const names = known.map((each) => `${each.dataDir} (${read(each)})`);
    const list = `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
    throw new OperatingError(`${list} are of different ${of}; name those of one`);
  }
}

/** The members at the plan's end, and the voters before and after each change that may be uncommitted. */
function membersOf(disk: Disk, { store, steps }: Plan, commit: number) {
  const backend = openMemoryBackend();
  for (const [key, value] of store?.memberRows ?? []) backend.put("members", key, value);
  const membership = new ClusterMembership(backend);
  const voterIds = (): bigint[] => votersOf(membership.members()).map(({ id }) => id);
  const configurations: bigint[][] = [];
  for (const { run, from, to } of steps) {
    for (const { type, index, data } of runEntries(disk, run, from, to)) {
      if (type !== EntryType.confChange) continue;
      if (index > commit) configurations.push(voterIds());
      const change = memberChangeOf(decodeConfChange(data));
      if (membership.check(change) === undefined) membership.change(change);
    }
  }
  return { members: membership.members(), configurations: [...configurations, voterIds()] };
}
