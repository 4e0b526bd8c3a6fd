// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { DEFAULT_WATCH_LIMITS } from "../../../core/mvcc/watch/index.ts";
import { eventRevisions, type RigClient, WatchRig } from "../testing/watch-rig.ts";

const KIB = 1024;
const BYTES_MAX = 1024 * KIB;

test("streams that do not read share one limit, and get every event later", () => {
  const slow: RigClient[] = [];
  const held = (): number => slow.reduce((sum, { call }) => sum + call.bufferedBytes, 0);
  const rig = new WatchRig({
    memory: { bytesMax: BYTES_MAX, freeBytes: () => BYTES_MAX - held() },
  });
  const reader = rig.connect();
  for (let at = 0; at < 8; at++) slow.push(rig.connect());
  for (const client of [reader, ...slow]) client.create("k");
  for (const { call } of slow) call.stalled = true;
  const revisions = Array.from({ length: 20 }, (_, at) => at + 2);
  for (const _ of revisions) rig.put("k", Buffer.alloc(40 * KIB));
  rig.advance(1000);
  rig.settle();
  expect(held()).toBeLessThanOrEqual(BYTES_MAX / 2);
  expect(eventRevisions(reader.take())).toEqual(revisions);
  for (const client of slow) client.drain();
  rig.settle();
  for (const client of slow) expect(eventRevisions(client.take())).toEqual(revisions);
  expect(rig.timerCount).toBe(0);
});

test("without free memory small events are sent, and a large one waits for it", () => {
  let freeBytes = 0;
  const rig = new WatchRig({ memory: { bytesMax: BYTES_MAX, freeBytes: () => freeBytes } });
  for (const size of [20, 20, 100, 1]) rig.put("k", Buffer.alloc(size * KIB));
  const client = rig.connect();
  client.create("k", { startRevision: 2 });
  rig.settle();
  rig.advance(1000);
  rig.settle();
  expect(eventRevisions(client.take())).toEqual([2, 3]);
  freeBytes = BYTES_MAX;
  rig.advance(1000);
  rig.settle();
  expect(eventRevisions(client.take())).toEqual([4, 5]);
});

test("responses above 4 MiB wait for their part of the memory, and shorter ones do not", () => {
  const MIB = 1024 * KIB;
  let held = 8 * MIB;
  const memory = { bytesMax: 24 * MIB, longBytesMax: 12 * MIB, freeBytes: () => 24 * MIB - held };
  const rig = new WatchRig({ memory });
  for (const size of [3, 5]) rig.put("k", Buffer.alloc(size * MIB));
  const client = rig.connect();
  client.create("k", { startRevision: 2 });
  const received = (): number[] => {
    rig.advance(1000);
    rig.settle();
    return eventRevisions(client.take());
  };
  expect([...received(), ...received()]).toEqual([2]);
  held = 6 * MIB;
  expect(received()).toEqual([3]);
});

test("a revision that can never be sent cancels its watcher, naming the limit", () => {
  const limits = { ...DEFAULT_WATCH_LIMITS, sliceRowsMax: 1, revisionBytesMax: BYTES_MAX };
  const rig = new WatchRig({ limits });
  const value = Buffer.alloc(600 * KIB);
  rig.apply(rig.store.change(["a", "b"].map((key) => ({ kind: "put", key, value }))));
  const client = rig.connect();
  client.create("a", { end: "z", startRevision: 2 });
  rig.settle();
  expect(client.take()[1]).toMatchObject({
    canceled: true,
    compactRevision: 3,
    cancelReason: expect.stringMatching(/revision 2 exceed the limit of 1 MiB/),
  });
  expect(rig.observed).toContain(`revision 2 above ${BYTES_MAX}`);
});
