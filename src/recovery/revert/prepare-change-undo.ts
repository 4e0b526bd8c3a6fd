// SPDX-License-Identifier: Apache-2.0

import type { KeyRange } from "../../base/key-range.ts";
import type { Change, Revisions } from "../changes/change.ts";
import { spansOf } from "../changes/change.ts";
import { changeOfRevisions, type FoundChanges, findChanges } from "../changes/find-change.ts";
import { isCertain, type Part, partsAround, revisionsOf } from "../changes/parts.ts";
import { type WriteSources, writesIn } from "../changes/read-writes.ts";
import { mayBelongTo } from "../changes/unknown-writes.ts";
import type { HistorySources } from "../history/joined-history.ts";
import { timelineOfCluster } from "../read/choose-timeline.ts";
import { conflict } from "../undo/conflict.ts";
import { expiredAmong } from "../undo/expired-leases.ts";
import { readKeys } from "../undo/read-keys.ts";
import { otherMeanings } from "../undo/read-period.ts";
import { isWrite } from "../undo/step.ts";
import type { LeaseRules } from "../undo/undo-request.ts";
import { checkPlan, type UndoPlan } from "./check-plan.ts";
import { type PlanRules, planKeys, presentVersion } from "./plan-keys.ts";

export interface ChangeUndo extends LeaseRules {
  readonly sources: HistorySources & Pick<WriteSources, "audit">;
  /** The command that reverts all writes of one key after a revision. */
  readonly revertKeyCommand: (name: string, revision: number) => string;
  /** The keys whose history is read. */
  readonly range: KeyRange;
  /** Other keys, given as binary strings, are not written. */
  readonly isSelected: (name: string) => boolean;
}

export interface ChangeUndoPlan extends UndoPlan {
  /** The number of keys that the writes have changed, and of those among them that are selected. */
  readonly keys: { readonly changed: number; readonly selected: number };
}

/** A period that the sources lack, after a revision. */
interface Gap {
  readonly text: string;
  readonly revision: number;
}

/**
 * The undo of the changes with these IDs, and the parts among which the user can choose instead. Unless
 * `isCertain`, only a person's answer allows the plan to be written.
 */
export async function prepareChangeUndo(
  undo: ChangeUndo,
  ids: readonly [Revisions, ...Revisions[]],
): Promise<ChangeUndoPlan & { named: readonly Change[]; parts: Part[]; isCertain: boolean }> {
  const gaps: Gap[] = [];
  const found = await findChanges(streamOf(undo, gaps), ids);
  const { named, listed } = found;
  const parts = partsAround(named, listed, undo.isSelected);
  const plan =
    named.length === 1
      ? await planOf(undo, named[0], gaps)
      : await prepareRevisionsUndo(undo, spansOf(revisionsOf(named)));
  if (!plan.steps.some(isWrite)) return { ...plan, named, parts, isCertain: true };
  const cut = await cutChanges(undo.sources, found);
  for (const { id } of cut)
    undo.sources.reporter.note(
      `the history lacks writes close to change ${id}, so its command may have changed more`,
    );
  return { ...plan, named, parts, isCertain: isCertain(parts) && cut.length === 0 };
}

/** The named changes whose commands may have made writes that the history lacks. */
async function cutChanges({ cluster, listed }: HistorySources, found: FoundChanges) {
  const { named, beginning, gaps } = found;
  const unknown = [...gaps];
  if (beginning !== undefined) {
    // In a quiet cluster, only a backup or a member shows how long ago the history has begun.
    const { revision, toMs } = beginning;
    const backups = listed?.all.bases.filter((base) => base.revision === revision) ?? [];
    const times = [
      toMs,
      ...backups.map((it) => it.unixMs),
      ...(await cluster.times.of([revision])),
    ];
    unknown.push({ ...beginning, toMs: Math.min(...times.map((each) => each || Infinity)) });
  }
  return named.filter((change) => unknown.some((each) => mayBelongTo(change, each, found.listed)));
}

/** The undo of exactly these revisions. */
export async function prepareRevisionsUndo(
  undo: ChangeUndo,
  spans: readonly Revisions[],
): Promise<ChangeUndoPlan> {
  const gaps: Gap[] = [];
  return planOf(undo, await changeOfRevisions(streamOf(undo, gaps), spans), gaps);
}

function streamOf({ sources, range }: ChangeUndo, gaps: Gap[]) {
  return writesIn({ ...sources, onGap: (text, revision) => gaps.push({ text, revision }) }, range);
}

/** A later write to a key of a change is a conflict. */
export function rulesOfChange(undo: LeaseRules & Pick<ChangeUndo, "revertKeyCommand">): PlanRules {
  return {
    ...undo,
    laterWrite: (step, reason, { revisions: [first = 1] }) => {
      const command = undo.revertKeyCommand(step.name, first - 1);
      return conflict(step, reason, `to discard that write too, run: ${command}`);
    },
  };
}

async function planOf(
  undo: ChangeUndo,
  change: Change,
  gaps: readonly Gap[],
): Promise<ChangeUndoPlan> {
  const { cluster } = undo.sources;
  const effects = new Map(change.effects.entries().filter(([name]) => undo.isSelected(name)));
  const pairs = await readKeys(cluster, effects.keys());
  const present = new Map(pairs.entries().map(([name, kv]) => [name, presentVersion(name, kv)]));
  const leases = [...effects.values()].map(({ before }) => before?.lease ?? 0n);
  const expiredLeases = await expiredAmong(cluster, leases);
  const last = revisionsOf([change]).reduce((a, b) => Math.max(a, b), 0);
  const plan = await checkPlan(
    cluster,
    planKeys(rulesOfChange(undo), { effects, present, expiredLeases }),
    last,
  );
  // The plan compares values, but in a gap, an object that it deletes may have been edited.
  const deletes = plan.steps.some(({ action }) => action === "delete");
  const later = gaps.filter(({ revision }) => deletes && revision >= change.first);
  return {
    ...plan,
    doubts: [
      ...(await otherHistories(undo, change.first)),
      ...new Set(later.map(({ text }) => text)),
      ...plan.doubts,
    ],
    keys: { changed: change.effects.size, selected: effects.size },
  };
}

/** After a restore, a revision can mean a write of each of two timelines. */
async function otherHistories(
  { sources: { cluster, listed }, range }: ChangeUndo,
  revision: number,
) {
  if (listed?.timeline !== "") return [];
  const { clusterId } = await cluster.history.read(range.key);
  const catalog = timelineOfCluster(listed.all, clusterId, "");
  return otherMeanings({ catalog, target: { kind: "revision", revision }, identities: [] }, "");
}
