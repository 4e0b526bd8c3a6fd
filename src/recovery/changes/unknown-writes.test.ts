// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Change } from "./change.ts";
import { findChanges } from "./find-change.ts";
import type { WriteStream } from "./read-writes.ts";
import { inShop, Store } from "./testing/sample-store.ts";
import { mayBelongTo } from "./unknown-writes.ts";

test.each([
  { revision: 1, fromMs: 0, toMs: 41_000, mayBelong: true },
  { revision: 1, fromMs: 0, toMs: 39_000, mayBelong: false },
  { revision: 1, fromMs: 0, toMs: 0, mayBelong: true },
  { revision: 2, fromMs: 79_000, toMs: 0, mayBelong: true },
  { revision: 2, fromMs: 81_000, toMs: 0, mayBelong: false },
])("writes after $revision, from $fromMs to $toMs ms, and a change at 60 s", (unknown) => {
  const store = new Store();
  store.write(inShop("ConfigMap", "a"));
  expect(mayBelongTo(store.changes[0] as Change, unknown, store.changes)).toBe(unknown.mayBelong);
});

test("without times, only the first change of other keys adjoins the compacted writes", () => {
  const store = new Store();
  store.hasTimes = false;
  for (const value of ["1", "2"]) store.write({ "/app/a": Buffer.from(value) });
  const unknown = { revision: 1, fromMs: 0, toMs: 0 };
  const { changes } = store;
  expect(changes.map((change) => mayBelongTo(change, unknown, changes))).toEqual([true, false]);
});

test("a gap has the times of the writes around it, and a restore is no gap", async () => {
  const stream: WriteStream = async (_, sink) => {
    for (const revision of [2, 7, 8]) {
      const [name, timeMs] = [`/${revision}/key`, 60_000 * revision];
      const [key, value] = [Buffer.from(name), Buffer.from("v")];
      const after = { key, value, createRevision: revision, modRevision: revision, version: 1 };
      sink.add([{ revision, name, before: undefined, after: { ...after, lease: 0n }, timeMs }]);
      sink.interrupt({ text: "", unixMs: 0, isGap: revision === 2 });
    }
    return { firstRevision: 1, hasPoint: true };
  };
  expect(await findChanges(stream, [{ first: 7, last: 7 }])).toMatchObject({
    beginning: undefined,
    gaps: [{ revision: 2, fromMs: 120_000, toMs: 420_000 }],
  });
});
