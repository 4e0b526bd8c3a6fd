// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { type Role, TurnTimes } from "../replica/index.ts";
import { type RequestKind, timeSpent } from "./time-spent.ts";

interface Story {
  readonly way: RequestKind;
  readonly role?: Role;
  readonly beganMs: number;
  readonly durableMs?: number;
  /** The turn in which it was answered. */
  readonly lastTurnMs: number;
  readonly answersMs: number;
  readonly leaderSinceMs?: number;
  readonly reachedMs?: number;
}

/** Of a request that came at 0 and was answered after a second. */
function told(story: Story): { stages: string; cause: string } {
  const turns = new TurnTimes();
  const turn = turns.upcoming;
  turns.begin(story.beganMs);
  turns.appending();
  if (story.durableMs !== undefined) turns.appended(story.durableMs);
  turns.begin(story.lastTurnMs);
  turns.answersMs = story.answersMs;
  turns.leaderSinceMs = story.leaderSinceMs ?? 0;
  const times = { startedMs: 0, turn, reachedMs: story.reachedMs ?? Number.NaN };
  return timeSpent(times, story.way, turns, story.role ?? "leader", 1000);
}

const write = { way: "write", beganMs: 1, lastTurnMs: 990, answersMs: 995 } as const;

test.each<[string, Story, string, string]>([
  [
    "a loop that was busy",
    { ...write, beganMs: 900, durableMs: 980 },
    "queue 900ms, log 90ms, apply 5ms, answer 5ms",
    "this member was busy",
  ],
  [
    "a slow disk",
    { ...write, durableMs: 989 },
    "queue 1ms, log 989ms, apply 5ms, answer 5ms",
    "the disk was slow",
  ],
  [
    "slow members",
    { ...write, durableMs: 4 },
    "queue 1ms, log 989ms, apply 5ms, answer 5ms",
    "the other members were slow",
  ],
  [
    "a slow leader",
    { ...write, role: "follower" },
    "queue 1ms, log 989ms, apply 5ms, answer 5ms",
    "the leader was slow to replicate it",
  ],
  [
    "an election",
    { ...write, durableMs: 4, leaderSinceMs: 700 },
    "queue 1ms, log 989ms, apply 5ms, answer 5ms",
    "there was no leader",
  ],
  [
    "a large transaction",
    { ...write, durableMs: 4, lastTurnMs: 6, answersMs: 900 },
    "queue 1ms, log 5ms, apply 894ms, answer 100ms",
    "this request or those before it",
  ],
  [
    "a compaction that is waited for",
    { ...write, durableMs: 4, reachedMs: 5 },
    "queue 1ms, log 4ms, apply 995ms, answer 0s",
    "this request or those before it",
  ],
  [
    "a read index that took long",
    { way: "read", beganMs: 1, lastTurnMs: 990, answersMs: 995 },
    "queue 1ms, read index 994ms, apply 5ms",
    "the leader was slow to confirm",
  ],
  [
    "a read of many keys, in slices",
    { way: "read", beganMs: 1, lastTurnMs: 990, answersMs: 995, reachedMs: 2 },
    "queue 1ms, read index 1ms, apply 998ms",
    "this request or those before it",
  ],
])("%s is the one cause", (_, story, stages, cause) => {
  expect(told(story)).toEqual({ stages, cause: expect.stringContaining(cause) });
});

test("what is answered before a turn has begun is only applied", () => {
  const turns = new TurnTimes();
  for (const turn of [undefined, turns.upcoming]) {
    const times = { startedMs: 0, turn, reachedMs: Number.NaN };
    expect(timeSpent(times, "other", turns, "alone", 300).stages).toBe("apply 300ms");
  }
});
