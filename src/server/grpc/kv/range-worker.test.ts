// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test, vi } from "vitest";
import { startMember } from "../../../../test/integration/flags/started-member.ts";
import { KVService, type RangeResponse } from "../../../api/gen/etcdserverpb.ts";
import { Client } from "../../../client/index.ts";
import { StoreWriter } from "../../replica/store-writer.ts";
import { RangeWorker } from "./range-worker.ts";

/** Together well beyond the size from which another thread reads. */
const KEYS = 1500;
const VALUE = Buffer.alloc(6000, "v");
const LONG_KEY = `b/${"k".repeat(3000)}`;

test("a long list read beside the member's thread has all that was written before it", async () => {
  const { clientUrl, lines } = await startMember("--max-txn-ops=1000");
  const client = new Client({ endpoints: [clientUrl] });
  onTestFinished(() => client.close());
  const put = (key: string) => client.call(KVService.put, { key, value: VALUE });
  const keys = Array.from({ length: KEYS }, (_, at) => `b/${String(at).padStart(6, "0")}`);
  await Promise.all([...keys, LONG_KEY].map(put));
  const deleted = { key: keys[7] ?? "", rangeEnd: keys[9] ?? "" };
  await client.call(KVService.deleteRange, deleted);
  const list = (range: object): Promise<RangeResponse> =>
    client.call(KVService.range, { key: "b/", rangeEnd: "b0", ...range });
  const small = { key: "b/000100", value: Buffer.from("new") };
  for (let round = 0; round < 3; round++) {
    const { header } = await client.call(KVService.put, small);
    const [beside, sliced] = await Promise.all([list({}), list({ limit: KEYS * 2 })]);
    expect(beside.header?.revision).toBeGreaterThanOrEqual(header?.revision ?? 0);
    expect(beside.count).toBe(KEYS - 1);
    expect(beside.more).toBe(false);
    expect(beside.kvs.length).toBe(sliced.kvs.length);
    const names = ({ kvs }: RangeResponse) => kvs.map(({ key }) => Buffer.from(key).toString());
    expect(names(beside)).toEqual(names(sliced));
    expect(beside.kvs.map(({ modRevision }) => modRevision)).toEqual(
      sliced.kvs.map(({ modRevision }) => modRevision),
    );
    expect(beside.kvs.find((kv) => kv.value.length === 3)?.modRevision).toBe(header?.revision);
  }
  expect(lines.filter(({ message }) => message.includes("failed to read a long list"))).toEqual([]);
});

test.each([0, 2])(
  "a long serializable list has only the keys that were asked for, with %i client threads",
  async (threads) => {
    const { clientUrl } = await startMember(`--client-threads=${threads}`);
    const client = new Client({ endpoints: [clientUrl] });
    onTestFinished(() => client.close());
    const keys = Array.from({ length: KEYS }, (_, at) => `b/${String(at).padStart(6, "0")}`);
    await Promise.all(
      [...keys, "secret/a"].map((key) => client.call(KVService.put, { key, value: VALUE })),
    );
    // The request's bytes are overwritten when its handler returns, long before the list is read.
    const range = { key: "b/", rangeEnd: "b0", serializable: true };
    const { kvs } = await client.call(KVService.range, range);
    expect(kvs.map(({ key }) => Buffer.from(key).toString())).toEqual(keys);
  },
);

test("a long serializable list is served while the store's commit does not end", async () => {
  const { client } = await startMember();
  const value = Buffer.alloc(100_000, "v");
  const keys = Array.from({ length: 60 }, (_, at) => Buffer.from(`b/${at}`));
  await Promise.all(keys.map((key) => client.unary(KVService.put, { key, value })));
  const commit = vi.spyOn(StoreWriter.prototype, "commit").mockReturnValue(new Promise(() => {}));
  onTestFinished(() => commit.mockRestore());
  const range = { key: Buffer.from("b/"), rangeEnd: Buffer.from("b0"), serializable: true };
  const { kvs } = await client.unary(KVService.range, range);
  expect(commit).toHaveBeenCalled();
  expect(kvs.filter((kv) => value.equals(kv.value))).toHaveLength(keys.length);
});

/** Starts a list of 6 MB, and stops it where the worker thread would take over. */
async function pausedList() {
  const { clientUrl } = await startMember();
  const client = new Client({ endpoints: [clientUrl] });
  onTestFinished(() => client.close());
  const value = Buffer.alloc(100_000, "v");
  const keys = Array.from({ length: 60 }, (_, at) => `b/${100 + at}`);
  await Promise.all(keys.map((key) => client.call(KVService.put, { key, value })));
  const { read } = RangeWorker.prototype;
  const paused = Promise.withResolvers<() => Promise<unknown>>();
  const spy = vi.spyOn(RangeWorker.prototype, "read");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: RangeWorker, range, caller, take) {
    const resume = () =>
      new Promise((resolve) => {
        read.call(this, range, caller, (rest) => resolve(take(rest)));
      });
    paused.resolve(resume);
  });
  const cancel = new AbortController();
  const range = { key: "b/", rangeEnd: "b0" };
  const list = client.call(KVService.range, range, { signal: cancel.signal });
  const resume = await paused.promise;
  await client.call(KVService.put, { key: "b/158", value: "changed" });
  await client.call(KVService.put, { key: "b/999", value: "added" });
  const { header } = await client.call(KVService.deleteRange, { key: "b/159" });
  const compact = (physical: boolean) =>
    client.call(KVService.compact, { revision: header?.revision ?? 0, physical });
  return { keys, value, list, resume, cancel, compact };
}

test.each([false, true])(
  "a long list has one revision, despite later writes (and a compaction: %s)",
  async (compacts) => {
    const { keys, value, list, resume, compact } = await pausedList();
    if (compacts) await compact(false);
    await resume();
    const { header, kvs, count, more } = await list;
    expect([header?.revision, count, more]).toEqual([keys.length + 1, keys.length, false]);
    expect(kvs.map(({ key }) => Buffer.from(key).toString())).toEqual(keys);
    expect(kvs.filter((kv) => value.equals(kv.value))).toHaveLength(keys.length);
  },
);

test("a list that is cancelled while it waits for the thread does not delay a compaction", async () => {
  const { list, resume, cancel, compact } = await pausedList();
  cancel.abort();
  await expect(list).rejects.toThrow();
  await compact(true);
  await resume();
});
