// SPDX-License-Identifier: Apache-2.0
//
// A state from a leader replaces the store while it is being read.

import { expect, test } from "vitest";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { openMemoryBackend } from "../backend/index.ts";
import { MemoryDisk } from "../backend/memory.ts";
import type { HashJob } from "./hash.ts";
import { MvccStore } from "./index.ts";

const KEYS = 40;
const OPEN = Uint8Array.of(0);
const bytes = (text: string): Uint8Array => Buffer.from(text);
const budget = { rows: 7, pairs: 7, bytes: Number.POSITIVE_INFINITY };

/** A member's store, and its leader's, which has the same history and more. */
class World {
  readonly #disk = new MemoryDisk();
  readonly #leaders = openMemoryBackend(this.#disk);
  readonly #own = openMemoryBackend(new MemoryDisk());
  readonly leader = new MvccStore(this.#leaders);
  readonly store = new MvccStore(this.#own);

  constructor() {
    for (let at = 0; at < KEYS; at++) {
      for (const store of [this.leader, this.store]) put(store, `k${at}`);
    }
  }

  /** Replaces the member's state by the leader's current one. */
  async receive(): Promise<void> {
    await this.#leaders.commit();
    const open = async () => openMemoryBackend(this.#disk);
    await this.#own.replace(open, () => this.store.reload());
  }
}

function put(store: MvccStore, key: string): void {
  const txn = store.write();
  txn.put(bytes(key), bytes("v"), 0n);
  txn.end();
}

function remove(store: MvccStore, key: string): void {
  const txn = store.write();
  txn.deleteRange(bytes(key), EMPTY_BYTES);
  txn.end();
}

test("the store stands where the leader's does, and goes on from there", async () => {
  const { leader, store, receive } = bound(new World());
  put(leader, "later");
  leader.compact(5);
  await receive();
  expect([store.currentRevision, store.compactRevision]).toEqual([KEYS + 2, 5]);
  expect([store.isCompacting, store.head(bytes("later"))?.modRevision]).toEqual([true, KEYS + 2]);
  put(store, "next");
  expect(store.head(bytes("next"))?.modRevision).toBe(KEYS + 3);
});

test.each([true, false])("a range goes on at its revision (held: %s)", async (holds) => {
  const { leader, store, receive } = bound(new World());
  const options = { revision: 0, keysOnly: false, holds };
  const reader = store.reader(bytes("k"), OPEN, options);
  if (typeof reader === "string") throw new Error(reader);
  const keys: string[] = [];
  const read = (): void => {
    const piece = reader.read(budget);
    if (piece === "compacted") throw new Error(piece);
    keys.push(...piece.map(({ key }) => Buffer.from(key).toString()));
  };
  read();
  for (let at = 0; at < KEYS; at++) remove(leader, `k${at}`);
  put(leader, "k99");
  await receive();
  while (!reader.done) read();
  expect(keys).toHaveLength(KEYS);
  expect(keys).not.toContain("k99");
  reader.close();
});

test("a range whose revision the leader has compacted ends, held or not", async () => {
  for (const holds of [true, false]) {
    const { leader, store, receive } = bound(new World());
    const reader = store.reader(bytes("k"), OPEN, { revision: 0, keysOnly: false, holds });
    if (typeof reader === "string") throw new Error(reader);
    reader.read(budget);
    put(leader, "k0");
    leader.compact(leader.currentRevision);
    await receive();
    expect(reader.read(budget)).toBe("compacted");
    expect(reader.read(budget)).toBe("compacted");
    reader.close();
  }
});

test("a count begins anew", async () => {
  const { leader, store, receive } = bound(new World());
  const count = store.beginCount(bytes("k"), OPEN);
  store.stepCount(count, 7);
  remove(leader, "k0");
  remove(leader, "k9");
  await receive();
  while (!count.done) store.stepCount(count, 7);
  expect(count.count).toBe(KEYS - 2);
  store.endCount(count);
});

test("a hash over rows of two states says that it is lost", async () => {
  const { store, receive } = bound(new World());
  const job = store.hashByRevision(0) as HashJob;
  expect([job.step(7).done, job.isLost]).toEqual([false, false]);
  await receive();
  expect(job.isLost).toBe(true);
  job.close();
  expect((store.hashByRevision(0) as HashJob).isLost).toBe(false);
});

test("a reader or a hash that was closed early is not complete", () => {
  const { store } = new World();
  const reader = store.reader(bytes("k"), OPEN, { revision: 0, keysOnly: false, holds: true });
  if (typeof reader === "string") throw new Error(reader);
  reader.read(budget);
  reader.close();
  expect([reader.done, reader.read(budget), reader.count(7)]).toEqual([
    false,
    "compacted",
    "compacted",
  ]);
  const job = store.hashByRevision(0) as HashJob;
  job.step(7);
  job.close();
  expect(() => job.step(7)).toThrow("a closed or lost hash has no result");
});

function bound(world: World): Pick<World, "leader" | "store" | "receive"> {
  const { leader, store } = world;
  return { leader, store, receive: () => world.receive() };
}
