// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { silentLogger } from "../../base/contracts/logger.ts";
import type { FollowedLog, Member } from "../../core/membership/index.ts";
import { LearnerPromoter } from "./learner-promoter.ts";

const HOUR_MS = 3_600_000;
const LAGS = { match: 0, last: 100 };
const FOLLOWS = { match: 100, last: 100 };
const id = 0xaccede0000000001n;
const learner = { id, peerUrls: [], clientUrls: ["u"], name: "n", isLearner: true };

/** A member beside a future voter and a learner; the test triggers its checks. */
class Bench {
  nowMs = 0;
  isReached = false;
  log: FollowedLog | undefined = LAGS;
  answer: "members" | "refused" = "members";
  members: Member[] = [learner, { ...learner, id: 7n, name: "stays a learner" }];
  readonly changes: string[] = [];
  readonly job = new LearnerPromoter({
    members: () => this.members,
    view: () => ({ isReached: this.isReached, log: this.log }),
    promote: (changed) => this.#change("promote", changed),
    clock: { monotonicMs: () => this.nowMs, unixMs: () => this.nowMs },
    timers: { after: () => () => {}, every: () => () => {}, soon: () => () => {} },
    logger: silentLogger,
  });

  async #change(kind: string, changed: bigint): Promise<{ kind: "members" | "refused" }> {
    this.changes.push(`${kind} ${changed.toString(16)}`);
    return { kind: this.answer };
  }

  async checkAt(ms: number): Promise<number> {
    this.nowMs = ms;
    await this.job.check();
    return this.changes.length;
  }
}

test("the leader promotes a new voter that has caught up, and no other learner", async () => {
  const bench = new Bench();
  bench.isReached = true;
  expect(await bench.checkAt(0)).toBe(0);
  bench.log = FOLLOWS;
  await bench.checkAt(1);
  expect(bench.changes).toEqual(["promote accede0000000001"]);
});

test("a refused promotion is tried again after a pause", async () => {
  const bench = new Bench();
  Object.assign(bench, { isReached: true, log: FOLLOWS, answer: "refused" });
  expect(await bench.checkAt(0)).toBe(1);
  expect(await bench.checkAt(2999)).toBe(1);
  expect(await bench.checkAt(3000)).toBe(2);
});

test("a member that does not lead asks the leader, which may not promote by itself", async () => {
  const bench = new Bench();
  Object.assign(bench, { isReached: true, log: undefined });
  expect(await bench.checkAt(0)).toBe(0);
  expect(await bench.checkAt(3000)).toBe(1);
});

test("a new voter that starts a day late is promoted", async () => {
  const bench = new Bench();
  await bench.checkAt(0);
  expect(await bench.checkAt(24 * HOUR_MS)).toBe(0);
  Object.assign(bench, { isReached: true, log: FOLLOWS });
  expect(await bench.checkAt(25 * HOUR_MS)).toBe(1);
});
