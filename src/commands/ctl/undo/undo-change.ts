// SPDX-License-Identifier: Apache-2.0

import { binaryString, bytesOf } from "../../../base/binary-string.ts";
import { encodeText } from "../../../base/byte-text.ts";
import { counted } from "../../../base/counted.ts";
import type { KeyRange } from "../../../base/key-range.ts";
import { escapeForTerminal, printable } from "../../../base/terminal-text.ts";
import type { Call } from "../../../cli/command.ts";
import { openSession, type Session } from "../../../cli/connect.ts";
import { badArguments, ExitCode } from "../../../cli/failures/exit-code.ts";
import { selectionOf, unusedText } from "../../../cli/flags/selection-flags.ts";
import { readableRange, withWrites } from "../../../cli/keys/open-writes.ts";
import { Records } from "../../../cli/keys/records.ts";
import { commandFor } from "../../../cli/keys/undo-query.ts";
import { type Change, parseChangeId, type Revisions } from "../../../recovery/changes/change.ts";
import {
  changeOfRevisions,
  findChange,
  revisionsText,
} from "../../../recovery/changes/find-change.ts";
import { planChange } from "../../../recovery/changes/plan-change.ts";
import type { WriteSources } from "../../../recovery/changes/read-writes.ts";
import { separateActions } from "../../../recovery/changes/separate-actions.ts";
import { whatOf } from "../../../recovery/changes/summary.ts";
import { timelineOfCluster } from "../../../recovery/read/choose-timeline.ts";
import { otherMeanings } from "../../../recovery/undo/prefix-history.ts";
import { readKeys } from "../../../recovery/undo/read-back.ts";
import { olderPairs } from "../../../recovery/undo/read-related-objects.ts";
import { expiredAmong } from "../../../recovery/undo/read-undo.ts";
import { isWrite } from "../../../recovery/undo/undo-plan.ts";
import type { Cluster } from "../../../recovery/undo/undo-request.ts";
import { CHANGED } from "../../../recovery/undo/write-plan.ts";
import { runPlan, totals } from "./run-plan.ts";

/** The parts of a change for which a refusal names a command. */
const PARTS_MAX = 10;

/**
 * `undo --change` and `undo --revisions`.
 * @param prefix only keys with this prefix are written
 */
export async function undoChange(call: Call, prefix: string): Promise<number> {
  const { values, reporter } = call;
  const [id, ...more] = wantedRevisions(call);
  const selection = selectionOf(values, prefix);
  const rules = rulesOf(call);
  const session = await openSession(call);
  const records = await Records.open(call, session.format);
  await withWrites(call, session, async (sources) => {
    const { cluster } = sources;
    const range = await readableRange(sources, prefix);
    const gaps: { text: string; revision: number }[] = [];
    const quiet = {
      ...sources,
      onGap: (text: string, revision: number) => gaps.push({ text, revision }),
    };
    const change = values.changed("change")
      ? await findChange(quiet, range, id)
      : await changeOfRevisions(quiet, range, [id, ...more]);
    const start = binaryString(encodeText(prefix));
    const isSelected = (name: string): boolean => name.startsWith(start) && selection.has(name);
    const effects = new Map([...change.effects].filter(([name]) => isSelected(name)));
    // Helm writes its record last.
    const nearby = change.nearby.filter((it) => it.revision < change.last && isSelected(it.name));
    const present = await readKeys(cluster, effects.keys());
    const leases = new Set([...effects.values()].flatMap(({ before }) => before?.lease || []));
    const expiredLeases = await expiredAmong(cluster, [...leases]);
    const doubts = selection.unused.map(
      ({ flag, text }) => `${unusedText(flag, text, "key of the change")}; correct it, or omit it`,
    );
    doubts.push(...(await otherHistories(sources, range, id.first)));
    if (effects.size === 0)
      doubts.push(
        `the change has no key under ${printable(prefix)}, or none that the selection includes`,
      );
    const parts = values.changed("change") ? await selectedParts(cluster, change, effects) : [];
    const mixed = mixedDoubts({ call, session }, change, parts, nearby, prefix);
    const later = gaps.filter(({ revision }) => revision >= change.first).map(({ text }) => text);
    const left = change.effects.size - effects.size;
    const title = values.changed("change")
      ? `Change ${change.id} (${printable(whatOf(change))})`
      : "Those revisions";
    const steps = await runPlan(
      {
        call,
        session,
        cluster,
        records,
        summary: (planned) => [
          `${title}: ${planned.length === 0 ? "nothing to revert" : totals(planned)}`,
          ...(left > 0 ? [`The selection leaves out ${counted(left, "changed key")}.`] : []),
        ],
        // The plan compares values, but in a gap, an object that it deletes may have been edited.
        doubts: (planned) => [
          ...doubts,
          ...(planned.some(isWrite) ? mixed : []),
          ...(planned.some(({ action }) => action === "delete") ? later : []),
        ],
      },
      planChange(rules, { effects, present, expiredLeases }),
    );
    for (const { name, reason, isDerived } of steps)
      if (reason === CHANGED && !isDerived)
        reporter.reportIncomplete(
          `${escapeForTerminal(bytesOf(name))} was written at the same moment; repeat the command`,
        );
  }).finally(() => records.flush());
  return ExitCode.success;
}

function rulesOf({ values }: Call) {
  return {
    dropsExpiredLeases: values.bool("drop-expired-leases"),
    includesLocks: values.bool("include-locks"),
  };
}

/** The selected keys of each action that the change may consist of. */
async function selectedParts(
  cluster: Cluster,
  change: Change,
  selected: ReadonlyMap<string, unknown>,
): Promise<string[][]> {
  const parts = await separateActions(change, (folder) =>
    olderPairs(cluster, folder, change.first),
  );
  return parts
    .map((names) => names.filter((name) => selected.has(name)))
    .filter((names) => names.length > 0);
}

/** Empty if the change is known to be one action, and all of it. */
function mixedDoubts(
  query: { readonly call: Call; readonly session: Session },
  { id, effects, isOfKubernetes }: Change,
  parts: readonly (readonly string[])[],
  nearby: Change["nearby"],
  prefix: string,
): string[] {
  const count = parts.length + new Set(nearby.map(({ name }) => name)).size;
  if (count < 2) return [];
  const lineOf = (names: readonly string[], what?: string, more: number[] = []): string => {
    const wanted = new Set(names);
    const own = new Map([...effects].filter(([name]) => wanted.has(name)));
    const written = [...own.values()].flatMap((effect) => effect.revisions);
    const revisions = revisionsText([...new Set([...written, ...more])]);
    const words = `undo --revisions ${revisions}`;
    const command = commandFor(query, words, prefix ? ["--prefix"] : [], prefix || undefined);
    return `  ${what ?? printable(whatOf({ effects: own, isOfKubernetes }))}: ${command}`;
  };
  const revisionsOf = (writes: typeof nearby) => writes.map(({ revision }) => revision);
  const others = [...Map.groupBy(nearby, ({ name }) => name)].slice(0, PARTS_MAX);
  const lines = [
    ...parts.slice(0, PARTS_MAX).map((names) => lineOf(names)),
    ...others.map(([name, writes]) =>
      lineOf([], `encrypted ${escapeForTerminal(bytesOf(name))}`, revisionsOf(writes)),
    ),
  ].slice(0, PARTS_MAX);
  const subject = nearby.length > 0 ? `${id} and the writes beside it` : id;
  const rest = `  and ${count - PARTS_MAX} more${nearby.length > 0 ? "" : ", of which --match selects one"}`;
  const text = [
    `change ${subject} may be ${count} unrelated actions, since etcd does not record who has made them. Revert those that you mean:`,
    ...lines,
    ...(count > PARTS_MAX ? [rest] : []),
    lineOf(parts.flat(), "all of them", revisionsOf(nearby)),
  ];
  return [text.join("\n")];
}

/** After a restore, a revision can mean a write of each of two timelines. */
async function otherHistories(
  { cluster, listed }: WriteSources,
  { key }: KeyRange,
  revision: number,
) {
  if (cluster === undefined || listed?.timeline !== "") return [];
  const catalog = timelineOfCluster(listed.all, (await cluster.history.read(key)).clusterId, "");
  return otherMeanings({ catalog, target: { kind: "revision", revision }, identities: [] }, "");
}

function wantedRevisions({ values }: Call): [Revisions, ...Revisions[]] {
  const flag = values.changed("change") ? "change" : "revisions";
  const words = flag === "change" ? [values.text(flag)] : values.text(flag).split(",");
  const [first, ...others] = words.map(parseChangeId);
  if (first !== undefined && others.every((span) => span !== undefined)) return [first, ...others];
  throw badArguments(
    flag === "change"
      ? "--change needs an ID that etcdx changes lists, such as 5120-5127"
      : "--revisions needs a list such as 5120-5125,5127",
  );
}
