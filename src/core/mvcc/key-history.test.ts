// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { openMemoryBackend } from "../backend/index.ts";
import type { HistorySlice } from "./history.ts";
import { KeySet } from "./key-set.ts";
import { MvccStore } from "./store.ts";
import { WatchHub } from "./watch/index.ts";
import { eventsOf, RecordingSink } from "./watch/testing/recording-sink.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);
const WHOLE = { eventsMax: Infinity, bytesMax: Infinity, rowsMax: Infinity };

function change(store: MvccStore, changes: readonly { key: string; isPut: boolean }[]): void {
  const txn = store.write();
  for (const { key, isPut } of changes) {
    if (isPut) txn.put(bytes(key), bytes(`at ${store.currentRevision}`), 0n);
    else txn.deleteRange(bytes(key), bytes(""));
  }
  txn.end();
}

const shown = ({ events }: Pick<HistorySlice, "events">): string[] =>
  events.map(
    ({ kind, main, sub, kv }) => `${kind} ${main}.${sub} ${Buffer.from(kv).toString("hex")}`,
  );

const key = fc.constantFrom("a", "a\0", "b", "bcdef", "bcdefghijk", "c");
const changes = fc.array(fc.record({ key, isPut: fc.constantFrom(true, true, false) }), {
  maxLength: 4,
});
const span = fc.tuple(key, fc.constantFrom("\0", "z", undefined)).map(([from, suffix]) => ({
  from: bytes(from),
  to: suffix === undefined ? undefined : bytes(from + suffix),
}));

test("the index finds the events that a scan finds, also after a compaction", async () => {
  const history = fc.array(changes, { maxLength: 60, size: "max" });
  const spans = fc.array(span, { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(history, spans, fc.nat(20), fc.nat(9), async (all, ranges, compacted, limit) => {
      const backend = openMemoryBackend();
      const store = new MvccStore(backend, { keyPartBytes: 4, compactionHashes: false });
      for (const each of all) change(store, each);
      store.compact(compacted);
      while (!store.compactStep({ maxOperations: 100 }).done) await backend.commit();
      const query = { ...WHOLE, to: store.currentRevision, keys: new KeySet(ranges) };
      // An open transaction's rows are not history yet.
      store.write().put(bytes("a"), bytes("open"), 0n);
      const first = Math.max(store.compactRevision, 1) + (limit % 3);
      const found: string[] = [];
      for (let from = first; from <= query.to;) {
        const slice = store.eventsByKey({ ...query, from, eventsMax: limit + 1 }) as HistorySlice;
        found.push(...shown(slice));
        from = slice.nextRevision;
      }
      expect(found).toEqual(shown(store.eventsFrom({ ...query, from: first })));
    }),
    { numRuns: 150 },
  );
});

/** 6,000 revisions: every thousandth is of `rare`, the others are of a key of their own. */
function longHistory() {
  const store = new MvccStore(openMemoryBackend());
  for (let at = 0; at < 6000; at++)
    change(store, [{ key: at % 1000 ? `k/${at}` : "rare", isPut: true }]);
  // A range uses the index only once the write buffer is sorted.
  store.range(bytes("k/0"), bytes("k/1"), { revision: 0, limit: 1 });
  const hub = new WatchHub({ history: store, hashSeed: 1 });
  const watch = (from: string, end: string): RecordingSink => {
    const sink = new RecordingSink();
    hub.create(hub.openStream(sink), {
      ...{ id: 0n, key: bytes(from), rangeEnd: bytes(end), startRevision: 2, withPrevious: false },
      ...{ withoutPuts: false, withoutDeletes: false, fragment: false, progressNotify: false },
    });
    return sink;
  };
  return { hub, watch, scans: vi.spyOn(store, "eventsFrom") };
}

const countIn = (sink: RecordingSink): number => sink.deliveries.flatMap(eventsOf).length;

test("watchers of few keys catch up without a scan, and those of many keys join one", () => {
  const { hub, watch, scans } = longHistory();
  const few = [watch("rare", ""), watch("k/123", "k/124")];
  hub.step();
  expect([few.map(countIn), hub.hasWork(), scans.mock.calls]).toEqual([[6, 11], false, []]);
  const early = watch("k/", "k0");
  hub.step();
  hub.step();
  const late = watch("k/", "k0");
  while (hub.hasWork()) hub.step();
  expect([early, late].map(countIn)).toEqual([5994, 5994]);
  // Each alone would need six.
  expect(scans.mock.calls.length).toBeLessThanOrEqual(9);
});
