// SPDX-License-Identifier: Apache-2.0
//
// Reads the archived entries that follow a backup, for a restore to a revision or a time.
//
// Every member archives every entry, and cuts its segments at other places, so the segments of a
// timeline overlap, and some are missing or corrupt. The reader continues with whichever usable segment
// has the next entry and reaches furthest.
//
// For example, a backup ends at entry 100. Member A has the segments 90-130 and 131-160, of which the
// second is corrupt, and member B has 95-120 and 121-170. The reader takes 101-130 from A, then 131-170
// from B.
//
// Overlapping segments are also compared. If two have different entries at one index, two Raft logs have
// written to the timeline: the chain ends there unless the user has selected a branch. Each member notes
// its own times, so an entry counts as applied by a target time if any member had applied it by then.

import { equalBytes } from "../../base/bytes.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import {
  fingerprintOf,
  hasNext,
  type Position,
  type SegmentBody,
  SegmentIndex,
  type TimeMark,
} from "../../core/archive/index.ts";
import type { Entry } from "../../core/raft/index.ts";
import type { SegmentFile } from "../files/index.ts";
import type { Catalog, ChainBase } from "./catalog.ts";
import type { ChosenTimeline } from "./choose-timeline.ts";
import { SegmentCache } from "./segment-cache.ts";
import { pointText } from "./target.ts";

const OTHER_TIMELINE = "is of another timeline of this cluster ID";

/** The last entry that was applied. */
export interface Applied extends Position {
  readonly term: number;
  /** 0 if unknown. */
  readonly fingerprint: number;
  readonly unixMs: number;
}

/** A segment, with only the entries and marks that follow the position. */
interface Entries extends Omit<SegmentBody, "previous"> {
  readonly kind: "entries";
  readonly file: SegmentFile;
}

export type ChainPart =
  | Entries
  /** The next entry is later than the time. */
  | { readonly kind: "later" }
  /** After a `gap`, segments are missing. A `broken` chain has segments that cannot be used. */
  | { readonly kind: "end" | "gap" | "broken"; readonly reason: string };

/** Finds the entries that continue a backup, in the segments of whichever member has them. */
export class ChainReader {
  readonly #base: ChainBase;
  readonly #all: Catalog["segments"];
  readonly #branch: number | undefined;
  readonly #isLegacy: boolean;
  readonly #cache: SegmentCache;
  #own: SegmentIndex<SegmentFile>;
  /** Whether `#branch` has been entered, so that segments of the other branch are expected. */
  #isInBranch = false;

  constructor(disk: Disk, catalog: ChosenTimeline, base: ChainBase, identities: readonly string[]) {
    this.#base = base;
    this.#all = catalog.segments;
    this.#branch = catalog.branch;
    this.#isLegacy = catalog.isLegacy;
    const own = catalog.segments.filter(
      ({ timeline, lastIndex }) => timeline === base.timeline && lastIndex >= base.index,
    );
    this.#own = new SegmentIndex(own);
    this.#cache = new SegmentCache(disk, own, identities);
  }

  /**
   * What the segments say about the backup's last entry. It was applied by `appliedMs`, and if
   * `isTimeKnown`, hardly earlier.
   */
  async start(): Promise<Applied & { appliedMs: number | undefined; isTimeKnown: boolean }> {
    let isTimeKnown = false;
    const start = { ...this.#base, fingerprint: this.#base.fingerprint ?? 0 };
    const { index, path } = start;
    let found: { file: SegmentFile; fingerprint: number; appliedMs: number }[] = [];
    for (const file of this.#own.overlapping(index, index + 1)) {
      const body = await this.#read(file, start);
      if (typeof body === "string") continue;
      const mark = body.marks.find((each) => each.index >= index);
      const { unixMs: appliedMs } = mark ?? file;
      isTimeKnown ||= file.firstIndex <= index && mark?.earliestMs === undefined;
      found.push({ file, fingerprint: fingerprintIn(body, file, index), appliedMs });
    }
    const timelines = (): number[] => [...new Set(found.flatMap((each) => each.fingerprint || []))];
    const later = found.filter(({ file }) => !this.#mayBeOfEarlierLog(file, start.unixMs));
    if (timelines().length > 1 && later.length > 0) found = later;
    const [fingerprint = start.fingerprint, other] = timelines();
    if (other !== undefined) {
      throw new OperatingError(
        `${path} is continued by two timelines with the same cluster ID; move the segments of the ` +
          `wrong one away: ${found.map(({ file }) => file.path).join(", ")}`,
      );
    }
    const earliest = (among: typeof found): number | undefined =>
      among.map(({ appliedMs }) => appliedMs).sort((a, b) => a - b)[0];
    const unixMs = earliest(found.filter(({ file }) => file.firstIndex <= index)) ?? start.unixMs;
    return { ...start, fingerprint, unixMs, appliedMs: earliest(found), isTimeKnown };
  }

  /** The next entries that some member had applied by `untilMs`. */
  async next(at: Applied, untilMs: number): Promise<ChainPart> {
    this.#cache.dropBefore(at.index);
    let problem: string | undefined;
    const later: { file: SegmentFile; marks: readonly TimeMark[] }[] = [];
    const following = [...this.#own.overlapping(at.index + 1, at.index + 1)];
    for (const file of following.sort((a, b) => b.lastIndex - a.lastIndex)) {
      const body = await this.#read(file, at);
      if (typeof body === "string") {
        if (!this.#isInBranch || !body.endsWith(OTHER_TIMELINE)) problem ??= body;
        continue;
      }
      const marks = body.marks.filter(({ index }) => index > at.index);
      const lastIndex = lastIndexBy(untilMs, marks, file) ?? at.index;
      const entries = body.entries.filter(({ index }) => index > at.index && index <= lastIndex);
      if (entries.length === 0) later.push({ file, marks });
      else
        return (
          (await this.#untilFork({ ...body, kind: "entries", file, entries, marks })) ??
          this.next(at, untilMs)
        );
    }
    for (const { file, marks } of later) {
      const repeated = await this.#markAfterStepBack(file, marks, untilMs);
      if (repeated === undefined) continue;
      const reason = `a member's clock went back, and showed that time also after ${pointText(repeated)}: use a revision`;
      return { kind: "broken", reason };
    }
    const endsThen = ({ lastIndex, unixMs }: SegmentFile) =>
      lastIndex === at.index && unixMs >= untilMs;
    if (later.length > 0 || at.unixMs >= untilMs || this.#own.all.some(endsThen))
      return { kind: "later" };
    return problem === undefined ? this.lacking(at) : { kind: "broken", reason: problem };
  }

  /** The last of a member's marks that is by `untilMs`, although the first of `marks` is later. */
  async #markAfterStepBack(file: SegmentFile, marks: readonly TimeMark[], untilMs: number) {
    const lateMs = (marks[0] ?? file).unixMs;
    const earlier = this.#own.all.filter(
      (each) =>
        each.memberId === file.memberId && each.firstIndex > file.lastIndex && each.unixMs < lateMs,
    );
    const around = [
      earlier.findLast((each) => each.unixMs <= untilMs),
      earlier.find((each) => each.unixMs > untilMs),
    ];
    const all = [...marks];
    for (const each of around) {
      const body = each && (await this.#cache.read(each));
      if (typeof body === "object") all.push(...body.marks);
    }
    return all.findLast(({ unixMs }) => unixMs <= untilMs);
  }

  /** The entries on which all segments agree; undefined if a branch was entered instead. */
  async #untilFork(part: Entries): Promise<ChainPart | undefined> {
    let { entries } = part;
    const first = entries[0]?.index ?? 0;
    for (const rival of this.#isInBranch ? [] : this.#own.overlapping(first, Infinity)) {
      if (rival.firstIndex > (entries.at(-1)?.index ?? 0)) break;
      if (rival === part.file || this.#mayBeOfEarlierLog(rival, this.#base.unixMs)) continue;
      const body = await this.#cache.read(rival);
      if (typeof body === "string") continue;
      const theirs = ({ index }: Entry): Entry | undefined =>
        body.entries[index - rival.firstIndex];
      const ours = entries.find((entry) => !isSameEntry(entry, theirs(entry) ?? entry));
      if (ours === undefined) continue;
      if (ours.index > first) entries = entries.slice(0, ours.index - first);
      else return this.#enterBranch(part, rival, ours, theirs(ours) ?? ours);
    }
    return { ...part, entries };
  }

  async #enterBranch(part: Entries, rival: SegmentFile, ours: Entry, theirs: Entry) {
    const branches = [
      { file: part.file, fingerprint: fingerprintOf(ours) },
      { file: rival, fingerprint: fingerprintOf(theirs) },
    ];
    const [unwanted, other] = branches.filter(({ fingerprint }) => fingerprint !== this.#branch);
    if (unwanted === undefined || other !== undefined) {
      const lines = branches.map(
        ({ file, fingerprint }) =>
          `\n  --timeline ${file.timeline}/${fingerprint.toString(16)}  (${file.path})`,
      );
      throw new OperatingError(
        `the timeline has two branches from entry ${ours.index} on; select one:${lines.join("")}`,
      );
    }
    for (const file of this.#own.overlapping(ours.index, ours.index)) {
      const body = await this.#cache.read(file);
      if (typeof body === "object" && fingerprintIn(body, file, ours.index) !== this.#branch)
        this.#own = new SegmentIndex(this.#own.all.filter((each) => each !== file));
    }
    this.#isInBranch = true;
    return undefined;
  }

  /** Why no segment of the timeline has the entry after this one. */
  lacking(at: Pick<Applied, "index" | "unixMs">): { kind: "end" | "gap"; reason: string } {
    const isAhead = (file: SegmentFile): boolean =>
      file.lastIndex > at.index && !this.#mayBeOfEarlierLog(file, at.unixMs);
    const resumed = this.#own.all.find((each) => isAhead(each) && each.firstIndex > at.index + 1);
    const foreign = this.#all.find(
      (each) => each.timeline !== this.#base.timeline && hasNext(at.index, each),
    );
    const other = foreign === undefined ? "" : ` (${foreign.path} is of another timeline)`;
    if (resumed === undefined)
      return { kind: "end", reason: `the archive ends at entry ${at.index}${other}` };
    const gap = `entries ${at.index + 1} to ${resumed.firstIndex - 1}`;
    return { kind: "gap", reason: `the archive has a gap: it lacks ${gap}${other}` };
  }

  /** 0.2.0 kept the ID for a new log, and only their time shows that segments are from before it. */
  #mayBeOfEarlierLog(file: SegmentFile, logMs: number): boolean {
    return this.#isLegacy && file.unixMs < logMs;
  }

  /** The contents of a segment, or why it cannot continue this position. */
  async #read(file: SegmentFile, at: Applied): Promise<SegmentBody | string> {
    const isNeeded = file.lastIndex > at.index;
    const body = await (isNeeded ? this.#cache.read(file) : this.#cache.readOptional(file));
    if (typeof body === "string" || isOfTimeline(body, file, at)) return body;
    return `${file.path} ${OTHER_TIMELINE}`;
  }
}

function isSameEntry(one: Entry, other: Entry): boolean {
  return one.term === other.term && equalBytes(one.data, other.data);
}

/** Stops at the first later mark, so that a clock that was set back lets no later entry in. */
function lastIndexBy(untilMs: number, marks: readonly TimeMark[], file: SegmentFile) {
  const late = marks.findIndex(({ unixMs }) => unixMs > untilMs);
  if (late >= 0) return marks[late - 1]?.index;
  return file.unixMs <= untilMs ? file.lastIndex : marks.at(-1)?.index;
}

function fingerprintIn({ entries, previous }: SegmentBody, file: SegmentFile, index: number) {
  const entry = entries[index - file.firstIndex];
  return entry === undefined ? previous : fingerprintOf(entry);
}

function isOfTimeline(body: SegmentBody, file: SegmentFile, at: Applied): boolean {
  const term = body.entries[at.index - file.firstIndex]?.term ?? at.term;
  const fingerprint = fingerprintIn(body, file, at.index) || at.fingerprint;
  // An entry adds at most one revision.
  const isReachable = ({ index, revision }: TimeMark): boolean => {
    const [entries, revisions] = [index - at.index, revision - at.revision];
    return revisions >= Math.min(entries, 0) && revisions <= Math.max(entries, 0);
  };
  const isLinked = term === at.term && fingerprint === (at.fingerprint || fingerprint);
  return isLinked && body.marks.every(isReachable);
}
