// SPDX-License-Identifier: Apache-2.0

import { prefixRange } from "../../base/key-range.ts";
import type { Break } from "../history/ancestry.ts";
import type { HistorySources } from "../history/joined-history.ts";
import { watchLimitOf } from "../history/watch-limit.ts";
import type { Target } from "../read/target.ts";
import { type Change, isOfPerson, verbOf } from "./change.ts";
import { Grouper } from "./grouper.ts";
import { UNKNOWN } from "./object-write.ts";
import { MARGIN, type Start, type WriteSink, type WriteStream, writesIn } from "./read-writes.ts";

/** An author other than a person's tool is a program once it has changed the same keys more often than this. */
const PROGRAM_CHANGES = 15;
/** Older changes are dropped, and counted. */
const CHANGES_MAX = 200_000;
const LATEST_REVISIONS = 2000;

export interface ChangesQuery {
  readonly since: Start;
  readonly until: Target;
  /** Whether routine writes and the changes of programs are listed too. */
  readonly listsAll: boolean;
  /** Whether the changes of programs are, without routine writes. */
  readonly listsPrograms?: boolean;
  readonly isWanted: (change: Change) => boolean;
}

export interface ChangeList {
  /** The newest first. */
  readonly lines: readonly (Change | Break)[];
  /** The number of writes in the period that are routine. */
  readonly routine: number;
  /** The number of changes of each program that are not listed. */
  readonly programs: ReadonlyMap<string, number>;
  /** All changes of those programs, of which `lines` has the newest. */
  readonly frequent: ReadonlySet<Change>;
  readonly dropped: number;
  /** The revision after which the history begins, if that may be after `since`. */
  readonly beginsAfter: number | undefined;
}

export async function listChanges(stream: WriteStream, query: ChangesQuery): Promise<ChangeList> {
  const { since } = query;
  const collector = new ChangeCollector(query);
  const { firstRevision, hasPoint } = await stream(since, collector.sink);
  const { firstMs } = collector;
  const isWhole = hasPoint || (since.kind === "time" && firstMs > 0 && firstMs <= since.unixMs);
  return { ...collector.list(), beginsAfter: isWhole ? undefined : firstRevision };
}

/** Groups the writes that its sink receives, and can list them at any time. */
export class ChangeCollector {
  readonly sink: WriteSink;
  /** The time of the first write that has one. */
  firstMs = 0;
  /** The last revision with a routine write. */
  lastRoutine = 0;
  readonly #query: ChangesQuery;
  /** The oldest first. */
  #lines: (Change | Break)[] = [];
  #routine = 0;
  #dropped = 0;

  constructor(query: ChangesQuery) {
    this.#query = query;
    const grouper = new Grouper({
      listsRoutine: query.listsAll,
      onChange: (change) => {
        this.firstMs ||= change.unixMs;
        if (this.#lines.push(change) <= 2 * CHANGES_MAX) return;
        this.#dropRoutine();
        this.#dropped += this.#lines.splice(0, this.#lines.length - CHANGES_MAX).length;
      },
      onRoutine: ({ revision }, unixMs) => {
        this.firstMs ||= unixMs;
        this.lastRoutine = revision;
        if (isInPeriod(query, { first: revision, last: revision, lastMs: unixMs })) this.#routine++;
      },
    });
    this.sink = {
      add: (writes) => grouper.add(writes),
      routine: grouper.routine,
      nameBy: (requesters) => grouper.nameBy(requesters),
      interrupt: (about) => {
        grouper.interrupt();
        this.#lines.push(about);
      },
    };
  }

  list(): Omit<ChangeList, "beginsAfter"> {
    this.#dropRoutine();
    const query = this.#query;
    const all = this.#lines.filter((line) => "text" in line || isInPeriod(query, line));
    const counts = { routine: this.#routine, dropped: this.#dropped };
    const programs = new Map<string, number>();
    const changes = all.filter((line): line is Change => "effects" in line && !line.isRoutine);
    const byProgram = programsAmong(query.listsAll || query.listsPrograms ? [] : changes);
    const hidden = new Set(byProgram.flatMap((own) => own.slice(0, -1)));
    const lines = all.filter((line) => {
      if ("text" in line) return true;
      if (!query.isWanted(line)) return false;
      if (hidden.has(line)) programs.set(line.tool, (programs.get(line.tool) ?? 0) + 1);
      else if (query.listsAll || line.effects.values().some(verbOf)) return true;
      else counts.routine += line.writes;
      return false;
    });
    return { ...counts, lines: lines.reverse(), programs, frequent: new Set(byProgram.flat()) };
  }

  /** A change becomes routine when a program writes its key again. */
  #dropRoutine(): void {
    const query = this.#query;
    const isRoutine = (line: Change | Break): line is Change =>
      !query.listsAll && "effects" in line && line.isRoutine;
    this.#routine += this.#lines.filter(
      (line) => isRoutine(line) && isInPeriod(query, line),
    ).length;
    this.#lines = this.#lines.filter((line) => !isRoutine(line));
  }
}

/** A write without a time may be in any period. */
function isInPeriod(
  { since, until }: ChangesQuery,
  { first, last, lastMs }: Pick<Change, "first" | "last" | "lastMs">,
): boolean {
  if (since.kind === "time" ? lastMs !== 0 && lastMs < since.unixMs : last <= since.revision)
    return false;
  if (until.kind === "time") return lastMs <= until.unixMs;
  return until.kind === "latest" || first <= until.revision;
}

/** The changes of each author that keeps changing the same keys. The newest of each may still be a person's. */
export function programsAmong(changes: readonly Change[]): Change[][] {
  const candidates = changes.filter(({ author }) => author === UNKNOWN || !isOfPerson(author));
  const byWriter = Map.groupBy(candidates, ({ author, effects }) =>
    [author, ...effects.keys()].join(" "),
  );
  return [...byWriter.values()].filter((own) => own.length > PROGRAM_CHANGES);
}

/** The newest changes of the cluster, within one short watch; none if that would read too much. */
export async function latestChanges(sources: HistorySources) {
  const range = prefixRange("");
  const { client, patienceMs, history } = sources.cluster;
  const { current } = await history.read(range.key);
  const revision = Math.max(current - LATEST_REVISIONS, 0);
  const first = Math.max(revision - MARGIN.revisions, await history.oldest(range.key));
  // A long watch delays no write at an etcdx member, but a shell waits for all of its values.
  const limit = await watchLimitOf(client, patienceMs, async () => false);
  if (current + LATEST_REVISIONS - first > limit) return [];
  const { lines } = await listChanges(writesIn(sources, range), {
    since: { kind: "revision", revision },
    until: { kind: "latest" },
    listsAll: false,
    isWanted: () => true,
  });
  return lines.filter((line) => "effects" in line);
}
