// SPDX-License-Identifier: Apache-2.0

import { type KeyRange, prefixRange } from "../../base/key-range.ts";
import type { Break } from "../history/ancestry.ts";
import { watchLimitOf } from "../history/watch-limit.ts";
import type { Target } from "../read/target.ts";
import { TOOLS } from "./causes.ts";
import { type Change, verbOf } from "./change.ts";
import { Grouper } from "./grouper.ts";
import { UNKNOWN } from "./object-write.ts";
import {
  type LiveCluster,
  MARGIN,
  readWrites,
  type Start,
  type WriteSources,
} from "./read-writes.ts";

/** An author other than a person's tool is a program once it has made more changes than this in the period. */
const PROGRAM_CHANGES = 15;
/** Older changes are dropped, and counted. */
const CHANGES_MAX = 200_000;
const LATEST_REVISIONS = 2000;

export interface ChangesQuery {
  readonly range: KeyRange;
  readonly since: Start;
  readonly until: Target;
  /** Whether routine writes and the changes of programs are listed too. */
  readonly listsAll: boolean;
  readonly isWanted: (change: Change) => boolean;
}

export interface ChangeList {
  /** The newest first. */
  readonly lines: readonly (Change | Break)[];
  /** The number of writes in the period that are routine. */
  readonly routine: number;
  /** The number of changes of each program that are not listed. */
  readonly programs: ReadonlyMap<string, number>;
  readonly dropped: number;
  /** The revision after which the history begins, if that may be after `since`. */
  readonly beginsAfter: number | undefined;
}

export async function listChanges(sources: WriteSources, query: ChangesQuery): Promise<ChangeList> {
  const { range, since, until, listsAll, isWanted } = query;
  // A write without a time may be in any period.
  const isInPeriod = (first: number, last: number, unixMs: number): boolean =>
    (since.kind === "time" ? unixMs === 0 || unixMs >= since.unixMs : last > since.revision) &&
    (until.kind === "time"
      ? unixMs <= until.unixMs
      : until.kind === "latest" || first <= until.revision);
  const all: (Change | Break)[] = [];
  let [routine, dropped, firstMs] = [0, 0, 0];
  const grouper = new Grouper({
    listsRoutine: listsAll,
    onChange: (change) => {
      firstMs ||= change.unixMs;
      if (all.push(change) > 2 * CHANGES_MAX) dropped += all.splice(0, CHANGES_MAX).length;
    },
    onRoutine: ({ revision }, unixMs) => {
      firstMs ||= unixMs;
      if (isInPeriod(revision, revision, unixMs)) routine++;
    },
  });
  const { firstRevision, hasPoint } = await readWrites(sources, range, since, {
    add: (writes) => grouper.add(writes),
    interrupt: (about) => {
      grouper.interrupt();
      all.push(about);
    },
  });
  const inPeriod = all.filter(
    (line) => "text" in line || isInPeriod(line.first, line.last, line.lastMs),
  );
  const changes = inPeriod.filter((line): line is Change => "effects" in line && !line.isRoutine);
  const isProgram = listsAll ? () => false : programTest(changes);
  const programs = new Map<string, number>();
  const lines = inPeriod.filter((line) => {
    if ("text" in line) return true;
    if (!isWanted(line)) return false;
    if (isProgram(line)) programs.set(line.author, (programs.get(line.author) ?? 0) + 1);
    else if (listsAll || [...line.effects.values()].some(verbOf)) return true;
    else routine += line.writes;
    return false;
  });
  const isWhole = hasPoint || (since.kind === "time" && firstMs > 0 && firstMs <= since.unixMs);
  return {
    lines: lines.reverse(),
    routine,
    programs,
    dropped,
    beginsAfter: isWhole ? undefined : firstRevision,
  };
}

/** Changes without an author are counted by their object, and may be a person's, so the newest stays. */
function programTest(changes: readonly Change[]): (change: Change) => boolean {
  const writerOf = ({ author, effects }: Change) =>
    author === UNKNOWN && effects.size === 1 ? `${author} ${[...effects.keys()]}` : author;
  const byWriter = Map.groupBy(changes, writerOf);
  return (change) => {
    const [{ author }, writer] = [change, writerOf(change)];
    const own = byWriter.get(writer) ?? [];
    if (own.length <= PROGRAM_CHANGES) return false;
    return writer === author ? author !== "" && !TOOLS.test(author) : change !== own.at(-1);
  };
}

/** The newest changes of the cluster, within one short watch; none if that would read too much. */
export async function latestChanges(sources: WriteSources & { readonly cluster: LiveCluster }) {
  const [range, { client, patienceMs, history }] = [prefixRange(""), sources.cluster];
  const { current } = await history.read(range.key);
  const revision = Math.max(current - LATEST_REVISIONS, 0);
  const first = Math.max(revision - MARGIN.revisions, await history.oldest(range.key));
  // A long watch delays no write at an etcdx member, but a shell waits for all of its values.
  const limit = await watchLimitOf(client, patienceMs, async () => false);
  if (current + LATEST_REVISIONS - first > limit) return [];
  const { lines } = await listChanges(sources, {
    range,
    since: { kind: "revision", revision },
    until: { kind: "latest" },
    listsAll: false,
    isWanted: () => true,
  });
  return lines.filter((line) => "effects" in line);
}
