// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SeededRandom } from "../../../../test/support/harness/seeded-random.ts";
import { RESUMED_WATCHERS_MAX } from "./resume.ts";
import { NaiveStore } from "./testing/naive-store.ts";
import { eventsOf, RecordingSink } from "./testing/recording-sink.ts";
import { WatchHub } from "./watch-hub.ts";

const WATCH = {
  id: 0n,
  key: Buffer.from("k"),
  rangeEnd: new Uint8Array(0),
  startRevision: 0,
  withoutPuts: false,
  withoutDeletes: false,
  withPrevious: false,
  fragment: false,
  progressNotify: false,
};

/** Runs the steps on a member with one stream. `watch`, `notified` and `past` create a watcher of `k`. */
function after(steps: readonly string[]) {
  const store = new NaiveStore();
  const hub = new WatchHub({ history: store, hashSeed: 1 });
  const sink = new RecordingSink();
  const stream = hub.openStream(sink);
  let firstRevision = 0;
  const create = (options: Partial<typeof WATCH>): void => {
    hub.create(stream, { ...WATCH, ...options });
    firstRevision = options.startRevision ?? hub.revision;
  };
  for (const step of steps) {
    if (step === "watch" || step === "notified") create({ progressNotify: step === "notified" });
    else if (step === "past") create({ startRevision: Math.max(store.compactRevision, 1) });
    else if (step === "progress") hub.requestProgress(stream);
    else if (step === "compact") store.compact(store.currentRevision);
    else if (step === "stall") sink.stalled = true;
    else hub.notify(store.put(step));
    while (hub.hasWork()) hub.step();
  }
  return { hub, stream, sink, firstRevision };
}

test.each([
  ["other watch", "exact", "exact"],
  ["k watch", "inexact", "inexact"],
  ["k watch k", "exact", "exact"],
  ["k past", "exact", "exact"],
  ["k notified", "exact", "inexact"],
  ["k notified other", "exact", "exact"],
  ["notified k", "exact", "exact"],
  ["watch k progress", "exact", "inexact"],
  ["watch k other other compact", "inexact", "inexact"],
  ["watch k other other progress compact", "exact", "exact"],
  ["notified k other other compact", "exact", "exact"],
  ["watch stall k k", "later", "later"],
])("%s: %s for client 3.6, %s for 3.5", (steps, ...expected) => {
  const results = [true, false].map((isNew) => {
    const { hub, stream } = after(steps.split(" "));
    return hub.prepareResume(stream, isNew);
  });
  expect(results).toEqual(expected);
});

test.each([
  ["one inexact watcher", ["notified", "k", "watch"]],
  ["too many watchers", Array<string>(RESUMED_WATCHERS_MAX + 1).fill("notified")],
])("a stream with %s stays, and gets no progress", (_name, steps) => {
  const { hub, stream, sink } = after(steps);
  sink.take();
  expect([hub.prepareResume(stream, true), sink.take()]).toEqual(["inexact", []]);
});

test("a watcher that resumes as the Go client does gets no old event, and is not cancelled", () => {
  const random = new SeededRandom(1);
  const pick = (...steps: string[]): string => steps[random.intBelow(steps.length)] ?? "";
  const some = () =>
    Array.from({ length: random.intBelow(5) }, () => pick("k", "other", "progress", "compact"));
  let moved = 0;
  for (let run = 0; run < 1000; run++) {
    const steps = [...some(), pick("watch", "notified", "past"), ...some()];
    const { hub, stream, sink, firstRevision } = after(steps);
    const isNew = run % 2 === 0;
    if (hub.prepareResume(stream, isNew) !== "exact") continue;
    moved++;
    let startRevision = firstRevision;
    for (const delivery of sink.take()) {
      const last = eventsOf(delivery).at(-1)?.kv?.modRevision;
      startRevision = last === undefined ? delivery.revision + Number(isNew) : last + 1;
    }
    expect(startRevision).toBeLessThanOrEqual(hub.revision + 1);
    hub.create(hub.openStream(sink), { ...WATCH, startRevision });
    while (hub.hasWork()) hub.step();
    expect(sink.take(), steps.join(" ")).toEqual([]);
  }
  expect(moved).toBeGreaterThan(700);
});
