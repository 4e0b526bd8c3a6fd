// SPDX-License-Identifier: Apache-2.0

import type { KeyRange } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { Change, changeIdOf, type Revisions } from "./change.ts";
import { Grouper } from "./grouper.ts";
import { readWrites, type WriteSources } from "./read-writes.ts";

/** The changes that an error names instead of an unknown one. */
const SUGGESTED_MAX = 5;

/**
 * The change with this ID, with the values of its keys.
 * @throws {OperatingError} unless the history has exactly that change
 */
export async function findChange(
  sources: WriteSources,
  range: KeyRange,
  id: Revisions,
): Promise<Change> {
  let near: Change[] = [];
  const grouper = new Grouper({
    keepsValues: (first) => first === id.first,
    onChange: (change) => {
      if (change.first <= id.last) near.push(change);
    },
  });
  const { firstRevision } = await readWrites(
    sources,
    range,
    { kind: "revision", revision: id.first },
    grouper,
  );
  const found = near.filter(({ first, last }) => first === id.first && last === id.last);
  const name = changeIdOf(id);
  if (found.length > 1)
    throw new OperatingError(
      `a restore has used the revisions of ${name} twice; select one with --timeline`,
    );
  if (found[0] !== undefined) return found[0];
  if (id.first <= firstRevision)
    throw new OperatingError(
      `change ${name} is before revision ${firstRevision}, where the history begins; --from reads an archive`,
    );
  near = near.filter(({ last, isRoutine }) => last >= id.first && !isRoutine);
  const others = near.slice(0, SUGGESTED_MAX).map((change) => change.id);
  const hint =
    others.length > 0
      ? `those revisions belong to ${others.join(", ")}`
      : "etcdx changes lists the IDs";
  throw new OperatingError(`no change has the ID ${name}; ${hint}`);
}

/**
 * The writes of exactly these revisions as one change, such as those of an undo.
 * @throws {OperatingError} if the history lacks one of them
 */
export async function changeOfRevisions(
  sources: WriteSources,
  range: KeyRange,
  spans: readonly Revisions[],
) {
  const start = spans.reduce((lowest, { first }) => Math.min(lowest, first), Infinity);
  const change = new Change({
    first: start,
    author: "",
    unixMs: 0,
    isTimeExact: false,
    isOfKubernetes: false,
  });
  const seen = new Set<number>();
  const grouper = new Grouper({ onChange: () => {} });
  grouper.keep(change);
  await readWrites(
    sources,
    range,
    { kind: "revision", revision: start },
    {
      interrupt: () => grouper.interrupt(),
      add: (writes) => {
        const { revision = 0 } = writes[0] ?? {};
        const isOwn = spans.some(({ first, last }) => first <= revision && revision <= last);
        if (!isOwn) return grouper.add(writes);
        if (seen.has(revision))
          throw new OperatingError(
            `a restore has used revision ${revision} twice; select one with --timeline`,
          );
        seen.add(revision);
        for (const write of writes) grouper.addTo(change, write);
      },
    },
  );
  const count = spans.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  if (seen.size < count)
    throw new OperatingError(
      `the history has only ${seen.size} of those ${count} revisions; --from reads an archive`,
    );
  return change;
}

/** Such as `5120-5125,5127`. */
export function revisionsText(revisions: readonly number[]): string {
  const spans: { first: number; last: number }[] = [];
  for (const revision of revisions.toSorted((a, b) => a - b)) {
    const span = spans.at(-1);
    if (span?.last === revision - 1) span.last = revision;
    else spans.push({ first: revision, last: revision });
  }
  return spans.map(changeIdOf).join();
}
