// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import type { ReadWaiter } from "../replica/index.ts";
import { UpToDateCheck } from "./up-to-date-check.ts";

/** A member whose first read has been served. */
function started(readsRegularly: boolean) {
  const clock = new SimClock();
  const status = { term: 1, leader: 1n, isLeader: false, committedIndex: 5, appliedIndex: 5 };
  const reads: ReadWaiter[] = [];
  const check = new UpToDateCheck(
    { status: () => status, read: (read) => void reads.push(read) },
    clock,
  );
  let tick = (): void => {};
  const every = (_: number, run: () => void) => {
    tick = run;
    return () => {};
  };
  check.start({ ...systemTimers, every }, readsRegularly);
  const serve = (): void => {
    reads.shift()?.serve();
    check.endTurn();
  };
  const pass = (seconds: number): void => {
    for (let done = 0; done < seconds; done++) {
      clock.advance(1000);
      tick();
    }
  };
  check.endTurn();
  expect(check.behindSinceMs).toBe(0);
  serve();
  return { check, clock, status, reads, serve, pass, provenMs: clock.unixMs() };
}

test("an idle member without an archive stays up to date without reads", () => {
  const { check, reads, pass } = started(false);
  pass(60);
  expect([check.behindSinceMs, reads]).toEqual([undefined, []]);
});

test.each([{ leader: 0n }, { committedIndex: 9 }])("a member with %o is behind", (change) => {
  const { check, status, pass, provenMs } = started(false);
  Object.assign(status, change);
  pass(4);
  expect(check.behindSinceMs).toBe(provenMs);
});

test("after a pause, a member is behind until the turn of a new read has ended", () => {
  const { check, clock, reads, pass, serve, provenMs } = started(true);
  pass(1);
  clock.advance(10_000);
  serve();
  reads.shift()?.serve();
  expect(check.behindSinceMs).toBe(provenMs + 1000);
  check.endTurn();
  expect(check.behindSinceMs).toBeUndefined();
});

test("slow reads are rare, and a failed one waits for the timer", () => {
  const { check, clock, reads, pass, serve } = started(true);
  pass(1);
  clock.advance(100);
  serve();
  pass(4);
  expect([reads.length, check.behindSinceMs]).toEqual([0, undefined]);
  pass(4);
  reads.shift()?.unserved("timeout");
  check.endTurn();
  expect(reads).toHaveLength(0);
  pass(1);
  expect(reads).toHaveLength(1);
});
