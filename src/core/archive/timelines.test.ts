// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import {
  type BranchPoint,
  bumpAbove,
  highestTimeline,
  latestMeansOthers,
  nextTimeline,
  prunableFromMs,
  type Target,
  TimelineSpans,
  timelinesFor,
} from "./index.ts";
import { recordedTimeline, withSuperseded } from "./old-backups.ts";

const BUMP = 1_000_000_000;
const DAY = 86_400;

/** A timeline, its first and last second, and its revisions then. */
type Life = readonly [string, number, number, number, number];

const NOW_MS = 1000 * 1000 * DAY;

/** Each file is a backup without a record. */
function meant(target: Target, ...lives: readonly Life[]): string[] {
  const files = lives.flatMap(([timeline, first, last, lowest, highest]) => [
    { timeline, unixMs: 1000 * first, index: lowest, revision: lowest },
    { timeline, unixMs: 1000 * last, index: highest, revision: highest },
  ]);
  const spans = new TimelineSpans(files).list([]);
  return timelinesFor(spans, target, NOW_MS).map(({ timeline }) => timeline);
}

const OLD: Life = ["a.1.1", 0, 100, 1, 50];

test.each<[string, Life, boolean]>([
  ["a restore", ["b.2.1", 110, 200, BUMP + 30, BUMP + 40], true],
  ["a restore by an earlier release", ["b", 110, 200, BUMP + 30, BUMP + 40], true],
  ["a restore that was rolled back", ["b.2.1", 60, 70, BUMP + 30, BUMP + 40], false],
  ["a trial restore next to the running cluster", ["b.2.1", 60, 200, BUMP + 30, BUMP + 40], false],
  ["a forced cluster that lacks writes", ["a.2.7", 110, 200, 20, 30], false],
  ["a forced cluster that has passed them", ["a.2.7", 110, 200, 20, 60], true],
  ["an empty cluster", ["b.1.1", 110, 200, 1, 2], false],
  ["an empty cluster with the same ID and a higher revision", ["a.1.2", 110, 200, 70, 90], false],
  ["a cluster that began empty days ago", ["b.1.1", DAY, 3 * DAY, 70, 90], true],
])("after %s, the latest state is unambiguous: %j, %s", (_, life, isReplaced) => {
  expect(meant({ kind: "latest" }, OLD, life)).toEqual([...(isReplaced ? [] : [OLD[0]]), life[0]]);
});

test.each<[string, Life]>([
  ["a forced cluster", ["a.2.7", 48, 49.5, 2, 3]],
  ["a forced cluster with only its backup", ["a.2.7", 48, 48, 2, 2]],
  ["an empty cluster", ["b.1.1", 48, 49.5, 1, 3]],
])("%s replaces an unused timeline that began in the same second", (_, next) => {
  // A segment has milliseconds, and the later backup does not.
  const unused: Life = ["a.1.1", 48.125, 48.125, 1, 1];
  expect(meant({ kind: "latest" }, unused, next)).toEqual([next[0]]);
  expect(meant({ kind: "latest" }, next, unused)).toEqual([next[0]]);
});

test("a higher generation does not make a timeline the later one", () => {
  const forced: Life = ["a.3.1", 48, 48, 50, 50];
  const after = (next: Life) => meant({ kind: "latest" }, forced, next);
  expect(after(["b.2.1", 48.75, 48.75, 30, 30])).toEqual(["a.3.1", "b.2.1"]);
  expect(after(["b.1.1", 48.75, 48.75, 5, 5])).toEqual(["a.3.1", "b.1.1"]);
  expect(after(["b.2.1", 48.75, 60, BUMP + 30, BUMP + 40])).toEqual(["b.2.1"]);
});

const RESTORED: BranchPoint = {
  cause: "restored",
  parent: OLD[0],
  index: 50,
  revision: 50,
  unixMs: 105_000,
};

test.each<[string, Partial<BranchPoint>, boolean]>([
  ["the parent's last state", {}, true],
  ["an earlier state", { index: 40, revision: 40 }, false],
  ["the state of an idle parent that saved a later backup", { unixMs: 60_000 }, false],
  ["an unnamed snapshot with the last revision", { parent: undefined }, true],
  ["an unnamed snapshot with a higher revision", { parent: undefined, revision: 51 }, false],
  ["another timeline's state", { parent: "c.1.1" }, false],
  ["a fork", { cause: "forked" }, false],
  ["nothing", { cause: "bootstrapped", parent: undefined, index: 0, revision: 1 }, false],
])("a timeline that began with %s: %j replaces the old one: %s", (_, change, isReplaced) => {
  const branchPoints = [{ ...RESTORED, ...change, timeline: "b.2.1" }];
  // Its clock may be behind.
  for (const unixMs of [0, 3_600_000]) {
    const files = [
      { timeline: OLD[0], unixMs: 100_000, index: 50, revision: 50 },
      { timeline: "b.2.1", unixMs, index: 9, revision: BUMP + 60 },
    ];
    const spans = timelinesFor(
      new TimelineSpans(files).list(branchPoints),
      { kind: "latest" },
      NOW_MS,
    );
    expect(spans.map(({ timeline }) => timeline).sort()).toEqual([
      ...(isReplaced ? [] : [OLD[0]]),
      "b.2.1",
    ]);
  }
});

test("a timeline in which no key was written is replaced immediately", () => {
  const files = [...saved("a.1.1", [100], 1n, 1), ...saved("b.2.1", [200])];
  const branchPoint = { ...RESTORED, timeline: "b.2.1", parent: undefined, unixMs: 200_000 };
  expect(latestMeansOthers(new TimelineSpans(files).list([branchPoint]), "b.2.1", NOW_MS)).toBe(
    false,
  );
});

/** One member's backups at these seconds, with a revision that is below that of `STOPPED`. */
function saved(timeline: string, seconds: readonly number[], memberId = 1n, revision = 20) {
  return seconds.map((at) => ({ timeline, memberId, unixMs: 1000 * at, index: 9, revision }));
}

const STOPPED = saved("a.1.1", [80, 90, 100], 1n, 50);

test.each<[string, ReturnType<typeof saved>, boolean]>([
  ["has run alone for three intervals", saved("b.2.1", [120, 130]), true],
  ["has run alone for two intervals", saved("b.2.1", [110, 120]), false],
  ["is a fork", saved(nextTimeline("a.1.1"), [120, 130]), false],
  ["began empty", saved("b.1.1", [120, 130]), false],
  ["has a shorter interval than the idle other", saved("b.2.1", [114, 115]), false],
  [
    "has a backup of each member",
    [1, 2, 3].flatMap((id) => saved("b.2.1", [150 + id], BigInt(id))),
    false,
  ],
  ["has had a pause", saved("b.2.1", [110, 120, 130, 9000]), true],
  ["keeps one backup, three hours later", saved("b.2.1", [100 + 3 * 3600]), true],
  ["has a clock that is ahead", saved("b.2.1", [2000 * DAY, 2000 * DAY + 10]), false],
])("a timeline that %s replaces one that has stopped: %$", (_, files, isReplaced) => {
  const timeline = files[0]?.timeline ?? "";
  const branchPoint = { ...RESTORED, timeline, parent: undefined, revision: 20, unixMs: 100_000 };
  const spans = new TimelineSpans([...STOPPED, ...files]).list([branchPoint]);
  expect(timelinesFor(spans, { kind: "latest" }, NOW_MS).map((span) => span.timeline)).toEqual([
    ...(isReplaced ? [] : ["a.1.1"]),
    timeline,
  ]);
  expect(latestMeansOthers(spans, timeline, NOW_MS)).toBe(!isReplaced);
  expect(latestMeansOthers(spans, "a.1.1", NOW_MS)).toBe(true);
});

const [FIRST, SECOND, THIRD] = ["a.1.1", "b.2.1", "c.2.1"];
const FORK = nextTimeline(FIRST);

/** A timeline with a backup every ten seconds. A branch point is at its first backup, unless it has a time. */
function ran(
  timeline: string,
  first: number,
  last: number,
  revision: number,
  branchPoint?: Partial<BranchPoint>,
) {
  const seconds = Array.from({ length: (last - first) / 10 + 1 }, (_, at) => first + 10 * at);
  const start = { ...RESTORED, timeline, index: 5, revision: 5, unixMs: 1000 * first };
  return {
    files: saved(timeline, seconds, 1n, revision),
    branchPoints: branchPoint ? [{ ...start, ...branchPoint }] : [],
  };
}

const PRODUCTION = ran(FIRST, 0, 100, 50);
/** It has no branch point, and its first files have expired. */
const MIGRATED = ran(FIRST, 80, 100, 50);
const TRIAL = ran(SECOND, 50, 900, BUMP, {});
const LAST_STATE = { index: 9, revision: 50 };
const NO_PARENT = { parent: undefined };
const FORKED = { cause: "forked" } as const;
const RECOVERED = ran(THIRD, 110, 200, BUMP, NO_PARENT);

test.each<[string, ReturnType<typeof ran>[], string[]]>([
  ["nothing", [PRODUCTION], [FIRST]],
  ["a restore to latest", [PRODUCTION, ran(SECOND, 110, 110, BUMP, LAST_STATE)], [SECOND]],
  ["a restore without a record", [PRODUCTION, ran(SECOND, 110, 110, BUMP)], [SECOND]],
  ["a restore without a bump", [PRODUCTION, ran(SECOND, 110, 110, 40)], [FIRST, SECOND]],
  [
    "a recent restore to an earlier point",
    [PRODUCTION, ran(SECOND, 110, 130, BUMP, {})],
    [FIRST, SECOND],
  ],
  ["a restore to an earlier point", [PRODUCTION, ran(SECOND, 110, 140, BUMP, {})], [SECOND]],
  ["a recovery", [PRODUCTION, RECOVERED], [THIRD]],
  ["a forced cluster", [PRODUCTION, ran("a.2.7", 110, 140, 40, { cause: "forced" })], ["a.2.7"]],
  ["an empty start", [PRODUCTION, ran("b.1.1", 110, 900, 60)], [FIRST, "b.1.1"]],
  ["a trial that has ended", [PRODUCTION, ran(SECOND, 50, 70, BUMP, {})], [FIRST]],
  [
    "a recovery, and a trial that has ended",
    [PRODUCTION, RECOVERED, ran(SECOND, 120, 130, 2 * BUMP)],
    [THIRD],
  ],
  [
    "an ended trial with the oldest file, without records",
    [ran(SECOND, 50, 90, 2 * BUMP), ran(THIRD, 80, 200, BUMP)],
    [THIRD],
  ],
  ["a trial that runs on", [PRODUCTION, TRIAL], [FIRST, SECOND]],
  ["a trial without a record", [PRODUCTION, ran(SECOND, 50, 900, BUMP)], [FIRST, SECOND]],
  [
    "a trial of another cluster",
    [PRODUCTION, ran(SECOND, 50, 900, BUMP, { parent: THIRD })],
    [FIRST, SECOND],
  ],
  ["a trial of a migrated cluster", [MIGRATED, TRIAL], [SECOND, FIRST]],
  [
    "a trial from a migrated cluster's snapshot",
    [MIGRATED, ran(SECOND, 50, 900, BUMP, NO_PARENT)],
    [SECOND, FIRST],
  ],
  ["a trial that outlives a recovery", [PRODUCTION, TRIAL, RECOVERED], [FIRST, SECOND, THIRD]],
  ["a copy that forks late", [PRODUCTION, ran(FORK, 110, 900, 60, FORKED)], [FIRST, FORK]],
  [
    "a copy that keeps the timeline",
    [ran(FIRST, 0, 900, 60), ran(FORK, 50, 100, 50, FORKED)],
    [FIRST, FORK],
  ],
  [
    "two forks in a row",
    [PRODUCTION, ran(nextTimeline(FORK), 110, 900, 60)],
    [FIRST, nextTimeline(FORK)],
  ],
  [
    "a copy that outlives a recovery",
    [PRODUCTION, RECOVERED, ran(FORK, 210, 900, 60, FORKED)],
    [THIRD, FORK],
  ],
  ["a fork, and a recovery", [PRODUCTION, ran(FORK, 50, 90, 60, FORKED), RECOVERED], [THIRD]],
])("what latest can mean after %s", (_, lives, expected) => {
  const files = new TimelineSpans(lives.flatMap((each) => each.files));
  const spans = files.list(lives.flatMap((each) => each.branchPoints));
  const found = timelinesFor(spans, { kind: "latest" }, NOW_MS);
  expect(found.map(({ timeline }) => timeline)).toEqual(expected);
});

test("the first cluster replaces a trial that has ended, but not for a time when both ran", () => {
  const files = [...saved("a.1.1", [10, 120, 130, 140]), ...saved("b.2.1", [90, 100], 1n, BUMP)];
  const spans = new TimelineSpans(files).list([]);
  const at = (target: Target) => timelinesFor(spans, target, NOW_MS).map((span) => span.timeline);
  expect(at({ kind: "latest" })).toEqual(["a.1.1"]);
  expect(at({ kind: "time", unixMs: 95_000 })).toEqual(["a.1.1", "b.2.1"]);
});

test("a timeline may be deleted after its retention period, and never while it is the last", () => {
  const spans = new TimelineSpans([...STOPPED, ...saved("b.2.1", [105])]).list([]);
  const from = (periodMs: number) => spans.map((span) => prunableFromMs(spans, span, periodMs));
  expect(from(60_000)).toEqual([160_000, undefined]);
  // It may be idle until it has missed two backups.
  expect(from(0)).toEqual([120_000, undefined]);
});

test("a fork does not replace its parent immediately, also without its record", () => {
  expect(meant({ kind: "latest" }, OLD, [nextTimeline(OLD[0]), 110, 200, 20, 60])).toHaveLength(2);
});

test("a time means the timeline that ran then", () => {
  const at = (second: number, life: Life) =>
    meant({ kind: "time", unixMs: 1000 * second }, OLD, life);
  const forced: Life = ["a.2.7", 110, 200, 20, 30];
  expect([at(50, forced), at(150, forced), at(-1, forced)]).toEqual([["a.1.1"], ["a.2.7"], []]);
  expect(at(80, ["b.2.1", 60, 70, BUMP, BUMP])).toHaveLength(2);
});

test("a revision means every timeline that had it, also where retention has deleted it", () => {
  const at = (revision: number, life: Life) => meant({ kind: "revision", revision }, OLD, life);
  const forced: Life = ["a.2.7", 110, 200, 20, 60];
  expect(at(55, forced)).toEqual(["a.2.7"]);
  // It may have forked at revision 5, and made revision 10 before its first backup.
  for (const revision of [10, 25]) expect(at(revision, forced)).toHaveLength(2);
  expect(at(25, ["b.1.1", 50, 200, 400, 500])).toHaveLength(2);
  expect(at(25, ["b", 110, 200, BUMP + 30, BUMP + 40])).toEqual(["a.1.1"]);
});

test("each restore starts far above all earlier revisions", () => {
  expect([bumpAbove(8, 10), bumpAbove(5, BUMP + 9), bumpAbove(8, BUMP + 6)]).toEqual([
    BUMP,
    2 * BUMP,
    2 * BUMP,
  ]);
  expect(bumpAbove(BUMP + 5, BUMP + 9)).toBe(BUMP);
});

test("members converge on the same ID after a fork", () => {
  const next = nextTimeline("a.1.ff");
  expect(next).toMatch(/^a\.2\.[0-9a-f]+$/);
  expect(highestTimeline(["a.1.ff", next, "a"])).toBe(nextTimeline("a.1.ff"));
  expect(highestTimeline(["a.10.1", "a.9.1"])).toBe("a.10.1");
});

test("segments from before a detection by 0.2.0 belong to the superseded backups", () => {
  const superseded = recordedTimeline(10n, undefined, 50);
  const segments = [40, 60].map((unixMs) => ({ timeline: "a", unixMs }));
  expect(withSuperseded(segments, [superseded, "a"]).map(({ timeline }) => timeline)).toEqual([
    superseded,
    "a",
  ]);
});

test("a revision means one of two restores that followed the clock within minutes", () => {
  const clock = 22_092_480_000_000;
  const first: Life = ["b.2.1", 110, 120, clock, clock + 50];
  const second: Life = ["c.2.1", 130, 140, clock + 2_000_000, clock + 2_000_050];
  const fork: Life = ["b.3.1", 130, 140, clock + 30, clock + 40];
  const target = { kind: "revision", revision: clock + 20 } as const;
  expect(meant(target, first, second)).toEqual(["b.2.1"]);
  expect(meant(target, first, fork)).toEqual(["b.2.1", "b.3.1"]);
});
