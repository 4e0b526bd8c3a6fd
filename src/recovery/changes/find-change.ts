// SPDX-License-Identifier: Apache-2.0

import { OperatingError } from "../../base/operating-error.ts";
import { Change, changeIdOf, type Revisions } from "./change.ts";
import { Grouper } from "./grouper.ts";
import { programsAmong } from "./list-changes.ts";
import { WINDOW_MS } from "./neighbours.ts";
import { MARGIN, type WriteStream } from "./read-writes.ts";
import type { UnknownWrites } from "./unknown-writes.ts";

/** The changes that an error names instead of an unknown one. */
const SUGGESTED_MAX = 5;
/** Later changes than these are not remembered as possible neighbours. */
const LATER_CHANGES_MAX = 20_000;
/** At a higher rate of writes than this allows, the reading does not cover the window before a change. */
const LEAD_REVISIONS_MAX = 200_000;

export interface FoundChanges {
  /** With the values of their keys. */
  readonly named: readonly [Change, ...Change[]];
  /** The changes of people before and after them, oldest first. */
  readonly listed: readonly Change[];
  /** The writes before the history, if the reading would have needed them. */
  readonly beginning: UnknownWrites | undefined;
  readonly gaps: readonly UnknownWrites[];
}

/**
 * The changes with these IDs.
 * @throws {OperatingError} unless the history has exactly those changes
 */
export async function findChanges(
  stream: WriteStream,
  ids: readonly [Revisions, ...Revisions[]],
): Promise<FoundChanges> {
  const start = Math.min(...ids.map(({ first }) => first));
  let reading = await readAround(stream, ids, start);
  const lead = missingLead(reading, start);
  if (lead > 0) reading = await readAround(stream, ids, Math.max(start - lead, 1));
  const people = reading.changes.filter(({ isRoutine }) => !isRoutine);
  const programs = new Set(programsAmong(people).flat());
  const [first, ...others] = ids;
  return {
    named: [changeWith(first, reading), ...others.map((id) => changeWith(id, reading))],
    listed: people.filter((change) => !programs.has(change)),
    beginning: reading.beginning,
    gaps: reading.gaps,
  };
}

type Reading = Awaited<ReturnType<typeof readAround>>;

async function readAround(stream: WriteStream, ids: readonly Revisions[], revision: number) {
  const end = Math.max(...ids.map(({ last }) => last));
  const changes: Change[] = [];
  const gaps: UnknownWrites[] = [];
  let [firstMs, lastMs, reached, later] = [0, 0, 0, 0];
  const noteTime = (unixMs: number): void => {
    const gap = gaps.at(-1);
    // Until a write shows a time, it has the last one from before the gap.
    if (gap !== undefined && unixMs > gap.fromMs) gap.toMs ||= unixMs;
    firstMs ||= unixMs;
    lastMs = unixMs;
  };
  const grouper = new Grouper({
    keepsValues: (first) => ids.some((id) => id.first === first),
    onChange: (change) => {
      noteTime(change.unixMs);
      if (change.first <= end || later++ < LATER_CHANGES_MAX) changes.push(change);
    },
    onRoutine: (_, unixMs) => noteTime(unixMs),
  });
  const { firstRevision } = await stream(
    { kind: "revision", revision },
    {
      add: (writes) => {
        reached = writes[0]?.revision ?? reached;
        grouper.add(writes);
      },
      routine: grouper.routine,
      nameBy: (requesters) => grouper.nameBy(requesters),
      interrupt: ({ isGap }) => {
        grouper.interrupt();
        if (isGap) gaps.push({ revision: reached, fromMs: lastMs, toMs: 0 });
      },
    },
  );
  const isCut = firstRevision > Math.max(revision - MARGIN.revisions, 1);
  const beginning = isCut ? { revision: firstRevision, fromMs: 0, toMs: firstMs } : undefined;
  return { changes, firstRevision, firstMs, beginning, gaps };
}

/** In a busy cluster, the margin of a reading is shorter than the window. Returns the revisions that cover it, or 0. */
function missingLead({ changes, firstMs, firstRevision }: Reading, start: number): number {
  const { unixMs = 0 } = changes.find(({ first }) => first === start) ?? {};
  const hasMore = firstRevision > 1 && firstRevision <= start - MARGIN.revisions;
  if (!hasMore || unixMs === 0 || unixMs - firstMs >= WINDOW_MS) return 0;
  const perWindow = (MARGIN.revisions * WINDOW_MS) / (unixMs - firstMs + 1);
  return Math.min(Math.ceil(2 * perWindow), LEAD_REVISIONS_MAX);
}

function changeWith(id: Revisions, { changes, firstRevision }: Reading): Change {
  const name = changeIdOf(id);
  const [found, twin] = changes.filter(({ first, last }) => first === id.first && last === id.last);
  if (twin !== undefined)
    throw new OperatingError(
      `a restore has used the revisions of ${name} twice; select one with --timeline`,
    );
  if (found !== undefined) return found;
  if (id.first <= firstRevision)
    throw new OperatingError(
      `change ${name} is before revision ${firstRevision}, where the history begins; --from reads an archive, and --no-backups only the cluster`,
    );
  const others = changes
    .filter(({ first, last, isRoutine }) => first <= id.last && last >= id.first && !isRoutine)
    .slice(0, SUGGESTED_MAX)
    .map((change) => change.id);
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
  stream: WriteStream,
  spans: readonly Revisions[],
): Promise<Change> {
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
  await stream(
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
  const count = countOf(spans);
  if (seen.size < count)
    throw new OperatingError(
      `the history has only ${seen.size} of those ${count} revisions; --from reads an archive`,
    );
  return change;
}

/** The spans may overlap. */
function countOf(spans: readonly Revisions[]): number {
  let [count, end] = [0, 0];
  for (const { first, last } of spans.toSorted((a, b) => a.first - b.first)) {
    count += Math.max(last - Math.max(first - 1, end), 0);
    end = Math.max(end, last);
  }
  return count;
}
