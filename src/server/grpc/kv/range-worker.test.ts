// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test, vi } from "vitest";
import { startMember } from "../../../../test/integration/flags/started-member.ts";
import { KVService, type RangeResponse } from "../../../api/gen/etcdserverpb.ts";
import { Client } from "../../../client/index.ts";
import { StoreWriter } from "../../replica/store-writer.ts";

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
