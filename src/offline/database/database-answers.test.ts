// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { openLmdbBackend } from "../../core/backend/index.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { databaseHashKv, snapshotStatus } from "./database-answers.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/** What the open store answers. */
function liveHash(store: MvccStore, revision: number): number | string {
  const job = store.hashByRevision(revision);
  if (job.kind !== "job") return job.kind === "hash" ? job.hash : job.kind;
  for (;;) {
    const answer = job.step(2);
    if (answer.done) return answer.result.hash;
  }
}

test.each([
  ["puts and deletions", false, 0],
  ["a compaction", false, 9],
  ["a compaction at which no key is left", true, 13],
])("a stopped member's store has the hash that the member had: %s", async (_, empties, compact) => {
  const dataDir = tempDir();
  const folder = join(dataDir, "member/snap/store.lmdb");
  mkdirSync(folder, { recursive: true });
  const backend = await openLmdbBackend(folder);
  const store = new MvccStore(backend);
  const change = (key: string, value?: string): void => {
    const txn = store.write();
    if (value === undefined) txn.deleteRange(bytes(key), new Uint8Array(0));
    else txn.put(bytes(key), bytes(value), 0n);
    txn.end();
  };
  for (let at = 0; at < 9; at++) change(`k${at % 3}`, `v${at}`);
  change("k1");
  if (empties) for (const key of ["k0", "k2"]) change(key);
  const last = store.currentRevision;
  if (compact > 0) store.compact(compact);
  const revisions = Array.from({ length: last - Math.max(compact, 1) + 1 }, (_, at) => last - at);
  const expected = revisions.map((revision) => liveHash(store, revision));
  await backend.commit();
  await backend.close();
  for (const path of [dataDir, join(dataDir, "member/snap/db")]) {
    const options = { disk: new NodeDisk(), path, lockWaitMs: 1000 };
    const found = await Promise.all(revisions.map((at) => databaseHashKv(options, at)));
    expect(found.map(({ hash }) => hash)).toEqual(expected);
    await expect(databaseHashKv(options, last + 1)).rejects.toThrow("is a future revision");
    await expect(snapshotStatus(options)).rejects.toThrow("is a member's store, not a snapshot");
  }
});
