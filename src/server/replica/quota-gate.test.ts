// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { QUOTA_WAIT_MS_MAX, QUOTA_WAIT_WRITES_MAX } from "../../core/backend/index.ts";
import { BackendQuota } from "./backend-quota.ts";
import { QuotaGate } from "./quota-gate.ts";

/** A store that is at its quota of 1,000 bytes. */
function full(isCompacting: boolean) {
  const state = { dataBytes: 1000, isCompacting, isActive: false, nowMs: 0, writtenBytes: 0 };
  const compacted: (() => void)[] = [];
  const gate = new QuotaGate({
    quota: new BackendQuota(1000, state),
    alarm: {
      get isActive() {
        return state.isActive;
      },
      raise: (done) => {
        state.isActive = true;
        done?.();
      },
    },
    isCompacting: () => state.isCompacting,
    whenCompacted: (done) => compacted.push(done),
    writtenBytes: () => state.writtenBytes,
    rejecting: () => void outcomes.push("warning"),
    clock: { monotonicMs: () => state.nowMs },
  });
  const outcomes: string[] = [];
  const write = (cost: number): void => gate.wait(cost, (end) => outcomes.push(`${cost} ${end}`));
  return { state, gate, outcomes, write, compacted };
}

test("without a compaction, a write at the quota raises the alarm immediately", () => {
  const { state, gate, outcomes, write } = full(false);
  expect([gate.admits(0), gate.admits(1)]).toEqual([true, false]);
  write(1);
  expect([outcomes, state.isActive]).toEqual([["1 noSpace"], true]);
});

test("writes wait in order for the space that a compaction frees", () => {
  const { state, gate, outcomes, write } = full(true);
  write(300);
  write(10);
  state.dataBytes -= 100;
  gate.check();
  expect([outcomes, gate.admits(10), gate.admits(0)]).toEqual([[], false, true]);
  state.dataBytes -= 300;
  gate.check();
  expect([outcomes, state.isActive, gate.admits(10)]).toEqual([
    ["300 room", "10 room"],
    false,
    true,
  ]);
});

test("a compaction that frees too little ends the wait with the alarm", () => {
  const { state, gate, outcomes, write } = full(true);
  write(10);
  state.isCompacting = false;
  gate.check();
  expect([outcomes, state.isActive]).toEqual([["10 noSpace"], true]);
});

test("the wait is limited in time and in number, and neither limit raises the alarm", () => {
  const { state, gate, outcomes, write } = full(true);
  for (let count = 0; count < QUOTA_WAIT_WRITES_MAX; count++) write(1);
  write(2);
  expect(outcomes).toEqual(["warning", "2 busy"]);
  state.nowMs = QUOTA_WAIT_MS_MAX;
  gate.check();
  expect([outcomes.at(-1), gate.waitingWrites, state.isActive]).toEqual(["1 busy", 0, false]);
});

test.each([
  ["frees enough", { dataBytes: 900, isCompacting: false }, false],
  ["frees too little", { isCompacting: false }, true],
  ["continues", { dataBytes: 1249 }, false],
  ["falls far behind", { dataBytes: 9000 }, false],
])("after an entry beyond the quota, a compaction that %s decides", (_name, change, isActive) => {
  const { state, gate } = full(true);
  gate.exceeded();
  gate.check();
  expect(state.isActive).toBe(false);
  Object.assign(state, change);
  gate.check();
  expect(state.isActive).toBe(isActive);
});

test("on a low disk, compacted rows raise the alarm at 125 % of the quota", () => {
  const { state, gate } = full(true);
  gate.reportDisk(false, true);
  const isRaisedAt = (dataBytes: number): boolean => {
    state.dataBytes = dataBytes;
    gate.exceeded();
    return state.isActive;
  };
  expect([isRaisedAt(1249), isRaisedAt(1250)]).toEqual([false, true]);
});

test("while compactions never pause, only uncompacted data raises the alarm", () => {
  const { state, gate, compacted } = full(true);
  const compactWhileWriting = (dataBytes: number): void => {
    gate.exceeded();
    gate.exceeded();
    expect(compacted).toHaveLength(1);
    Object.assign(state, { dataBytes, writtenBytes: state.writtenBytes + 3000 });
    compacted.pop()?.();
  };
  compactWhileWriting(4249);
  expect(state.isActive).toBe(false);
  compactWhileWriting(4250);
  expect(state.isActive).toBe(true);
});

test("from an alarm for the disk until its disarm, writes are rejected before they are proposed", () => {
  const { state, gate, outcomes, write } = full(true);
  state.dataBytes = 0;
  gate.reportDisk(true);
  expect([state.isActive, gate.admits(1), gate.admits(0)]).toEqual([true, false, true]);
  gate.reportDisk(false);
  write(1);
  expect(outcomes).toEqual(["1 noSpace"]);
  state.isActive = false;
  expect(gate.admits(1)).toBe(true);
  gate.reportDisk(false);
  // An alarm for the quota may already have been disarmed at another member.
  state.isActive = true;
  expect(gate.admits(1)).toBe(true);
});

test("an alarm from before the start also rejects writes before they are proposed", () => {
  const { state, gate } = full(false);
  Object.assign(state, { dataBytes: 0, isActive: true });
  gate.reportDisk(false);
  expect(gate.admits(1)).toBe(false);
});

test("a member that rejects writes is behind only while the writes of others arrive", () => {
  const { state, gate, outcomes, write } = full(true);
  const after = (ms: number, step = () => {}): boolean => {
    state.nowMs += ms;
    step();
    gate.check();
    return gate.isBehindOthers;
  };
  const othersWrite = (): void => gate.exceeded();
  write(1);
  write(2);
  expect([after(100, othersWrite), after(QUOTA_WAIT_MS_MAX)]).toEqual([false, false]);
  expect(outcomes).toEqual(["warning", "1 busy", "2 busy"]);
  // The first entry may be one that this member has admitted itself.
  expect([after(10, othersWrite), after(2000, othersWrite)]).toEqual([false, true]);
  expect([after(QUOTA_WAIT_MS_MAX), after(0, othersWrite)]).toEqual([false, true]);
  state.dataBytes -= 100;
  expect(after(0)).toBe(false);
});

test("a member whose own clients have filled it to just below the quota warns once", () => {
  const { state, gate, outcomes, write } = full(true);
  state.dataBytes -= 50;
  for (const cost of [100, 101]) {
    write(cost);
    state.nowMs += QUOTA_WAIT_MS_MAX;
    gate.check();
  }
  expect([outcomes, gate.isBehindOthers]).toEqual([["warning", "100 busy", "101 busy"], false]);
});

test("the small writes that a member admits after a large rejection are not taken for those of others", () => {
  const { state, gate, write } = full(true);
  state.dataBytes -= 50;
  write(100);
  state.nowMs += QUOTA_WAIT_MS_MAX;
  gate.check();
  state.nowMs += 2000;
  expect(gate.admits(40)).toBe(true);
  state.dataBytes += 80;
  gate.exceeded();
  expect(gate.isBehindOthers).toBe(false);
});
