// SPDX-License-Identifier: Apache-2.0

import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { expect, onTestFinished, test, vi } from "vitest";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { openLmdbBackend } from "../../../core/backend/index.ts";
import { MvccStore } from "../../../core/mvcc/index.ts";
import { readRangeAhead } from "./cold-ranges.ts";

const KEYS = 3000;
const keyOf = (number: number): Buffer => Buffer.from(String(number).padStart(100, "0"));

test("a slice reads no page that was not read ahead, and few others are", async () => {
  const backend = await openLmdbBackend(tempDir());
  onTestFinished(() => backend.close());
  const store = new MvccStore(backend);
  const txn = store.write();
  for (let at = 0; at < KEYS; at++) {
    txn.put(keyOf((at * 7919) % KEYS), new Uint8Array([100, 1500, 100, 5000][at % 4] ?? 0), 0n);
  }
  txn.end();
  backend.wantIndex();
  await backend.commit();
  const [ahead, direct] = [vi.spyOn(fs, "read"), vi.spyOn(fs, "readSync")];
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
  const positions = (calls: readonly unknown[][]) => new Set(calls.map((call) => call[4]));
  for (const first of [0, 1234, KEYS - 10]) {
    const from = keyOf(first);
    await readRangeAhead(backend, store, { from, to: undefined, keys: 100, needsValues: true });
    const reader = store.reader(from, Uint8Array.of(0), {
      revision: 0,
      keysOnly: false,
      holds: false,
    });
    if (typeof reader === "string") throw new Error(reader);
    const pairs = reader.read({ rows: 100, pairs: 100, bytes: Number.POSITIVE_INFINITY });
    expect(pairs).toHaveLength(Math.min(100, KEYS - first));
  }
  const [warmed, needed] = [positions(ahead.mock.calls), positions(direct.mock.calls)];
  expect([...needed].filter((position) => !warmed.has(position))).toEqual([]);
  expect(needed.size).toBeGreaterThan(0.8 * warmed.size);
});
