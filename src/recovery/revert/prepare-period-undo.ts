// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../base/binary-string.ts";
import { copyBytes, equalBytes } from "../../base/bytes.ts";
import { behind } from "../../base/key-range.ts";
import { withinRateLimits } from "../../client/index.ts";
import { clusterSource } from "../history/cluster-source.ts";
import type { HistorySources } from "../history/joined-history.ts";
import { eachPair } from "../history/key-source.ts";
import { expiredAmong } from "../undo/expired-leases.ts";
import { type Period, readPeriod } from "../undo/read-period.ts";
import { isWrite, type Step } from "../undo/step.ts";
import type { Cluster, PeriodUndo } from "../undo/undo-request.ts";
import { checkPlan, type UndoPlan } from "./check-plan.ts";
import { doubtsOf, type Remains, remainsOf } from "./period-advice.ts";
import { type PresentVersion, presentVersion } from "./plan-keys.ts";
import { planPeriod } from "./plan-period.ts";

export interface PeriodUndoPlan extends UndoPlan {
  readonly targetRevision: number;
  /** The last revision of the mistake; 0 if nothing has changed, and infinite for all changes. */
  readonly untilRevision: number;
  /** The number of selected keys that were created after the target, and deleted since. */
  readonly transientKeys: number;
  /** @param steps as they have turned out */
  readonly remainsAfter: (steps: readonly Step[]) => Remains;
}

/** The undo of a period under a prefix. */
export async function preparePeriodUndo(
  undo: PeriodUndo,
  sources: HistorySources,
): Promise<PeriodUndoPlan> {
  const { cluster } = sources;
  const period = await readPeriod(undo, sources);
  const { targetRevision, changes } = period;
  const present = await presentKeys(undo, cluster, period);
  const selected = [...changes.keys].filter(([, { isSelected }]) => isSelected);
  const leases = selected.map(([name, { before, lease }]) =>
    before !== undefined || !present.has(name) ? lease : 0n,
  );
  const expiredLeases = await expiredAmong(cluster, leases);
  const steps = planPeriod(undo, { targetRevision, changes, present, expiredLeases });
  const lastRevision = steps
    .filter(isWrite)
    .reduce((last, { name }) => Math.max(last, changes.keys.get(name)?.revision ?? 0), 0);
  const plan = await checkPlan(cluster, steps, lastRevision);
  return {
    ...plan,
    doubts: [...doubtsOf(undo, period, plan.steps), ...period.doubts, ...plan.doubts],
    targetRevision,
    untilRevision: changes.untilRevision,
    transientKeys: selected.filter(([, { existed, isDeleted }]) => !existed && isDeleted).length,
    remainsAfter: (written) => remainsOf(undo, period, written),
  };
}

/** The keys that have changed since the target. Only the objects among them keep a value of their own. */
async function presentKeys(
  { range, selection }: PeriodUndo,
  cluster: Cluster,
  { changes, targetRevision }: Period,
): Promise<Map<string, PresentVersion>> {
  const present = new Map<string, PresentVersion>();
  const source = await clusterSource({ ...cluster, range, revision: 0 });
  let rest = range;
  // The client does not repeat streams by itself.
  await withinRateLimits({}, async () => {
    for await (const kv of eachPair(source, rest)) {
      rest = { ...range, key: behind(kv.key) };
      const name = binaryString(kv.key);
      // A pattern that applies to an unchanged key is not mistyped.
      const isSelected = selection.has(name);
      const change = changes.keys.get(name);
      if (change === undefined && kv.modRevision <= targetRevision) continue;
      const earlier = change?.before?.value;
      const decoded = isSelected && change ? copyBytes(kv.value) : undefined;
      present.set(name, {
        ...presentVersion(name, { ...kv, value: decoded }),
        value: earlier && equalBytes(kv.value, earlier) ? earlier : undefined,
      });
    }
  });
  return present;
}
