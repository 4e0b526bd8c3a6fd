// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, onTestFinished, test } from "vitest";
import { startMember } from "../../../../test/integration/flags/started-member.ts";
import { isThorough } from "../../../../test/support/harness/thorough.ts";
import { KVService, type RangeResponse } from "../../../api/gen/etcdserverpb.ts";
import { Client } from "../../../client/index.ts";

/** Together many pages and slices. */
const KEYS = isThorough ? 1500 : 500;
const VALUE = Buffer.alloc(6000, "v");
const LONG_KEY = `b/${"k".repeat(3000)}`;

test("a long list has all that was written before it", async () => {
  const { clientUrl } = await startMember("--max-txn-ops=1000");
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
    const [all, limited] = await Promise.all([list({}), list({ limit: KEYS * 2 })]);
    expect(all.header?.revision).toBeGreaterThanOrEqual(header?.revision ?? 0);
    expect(all.count).toBe(KEYS - 1);
    expect(all.more).toBe(false);
    expect(all.kvs.length).toBe(limited.kvs.length);
    const names = ({ kvs }: RangeResponse) => kvs.map(({ key }) => Buffer.from(key).toString());
    expect(names(all)).toEqual(names(limited));
    expect(all.kvs.map(({ modRevision }) => modRevision)).toEqual(
      limited.kvs.map(({ modRevision }) => modRevision),
    );
    expect(all.kvs.find((kv) => kv.value.length === 3)?.modRevision).toBe(header?.revision);
  }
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
