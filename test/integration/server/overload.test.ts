// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { connect } from "node:http2";
import { describe, expect, onTestFinished, test } from "vitest";
import { KVService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../../src/api/rpc-errors.ts";
import { type StartedMember, startMember } from "../flags/started-member.ts";

const PREFIX = { key: Buffer.from("a/"), rangeEnd: Buffer.from("a0") };
const OTHER = { key: Buffer.from("b") };
const VALUE = Buffer.alloc(100_000, "v");
/** Together 6 MB, which the list thread reads. */
const KEYS = 60;

/** Responses may take 32 MiB, that of a write 16 MiB. */
async function filledMember(threads: number): Promise<StartedMember> {
  const member = await startMember("--memory-limit=128MiB", `--client-threads=${threads}`);
  const key = (at: number): Buffer => Buffer.from(`a/${at}`);
  await Promise.all(
    Array.from({ length: KEYS }, (_, at) =>
      member.client.unary(KVService.put, { key: key(at), value: VALUE }),
    ),
  );
  return member;
}

/** Requests the list on a new connection and reads none of it; resolves with an error's text. */
function leaveUnread({ clientUrl }: StartedMember): Promise<string | undefined> {
  const session = connect(clientUrl).on("error", () => {});
  onTestFinished(() => session.destroy());
  const message = KVService.range.request.encode(PREFIX);
  const headers = { ":method": "POST", ":path": KVService.range.path, te: "trailers" };
  const stream = session.request({ ...headers, "content-type": "application/grpc" });
  stream.on("error", () => {}).end(Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]));
  return new Promise((resolve) => {
    stream.on("response", (fields) => resolve(fields["grpc-message"]?.toString()));
  });
}

test("a delete that cannot fit in memory is rejected before it is proposed", async () => {
  const { client } = await startMember("--memory-limit=128MiB", "--max-txn-ops=10000");
  // 32 MiB are enough for about 15,800 such keys.
  const key = (at: number): Buffer => Buffer.from(`a/${at % 2}/${String(at).padStart(250, "0")}`);
  for (let first = 0; first < 16_000; first += 4000) {
    const puts = Array.from({ length: 4000 }, (_, at) => ({
      requestPut: { key: key(first + at) },
    }));
    await client.unary(KVService.txn, { success: puts });
  }
  const rejected = {
    code: GrpcCode.resourceExhausted,
    details: expect.stringMatching(/deleting 16000 keys.*32 MiB.*nothing was deleted/),
  };
  await expect(client.unary(KVService.deleteRange, PREFIX)).rejects.toMatchObject(rejected);
  const failure = [{ requestTxn: { success: [{ requestDeleteRange: PREFIX }] } }];
  const compare = [{ ...OTHER, version: 0 }];
  const txn = { compare, success: [{ requestPut: OTHER }], failure };
  expect(await client.unary(KVService.txn, txn)).toMatchObject({ succeeded: true });
  await expect(client.unary(KVService.txn, txn)).rejects.toMatchObject(rejected);
  const half = { ...PREFIX, rangeEnd: Buffer.from("a/1") };
  expect(await client.unary(KVService.deleteRange, half)).toMatchObject({ deleted: 8000 });
  const { ID: lease } = await client.unary(LeaseService.leaseGrant, { TTL: 600 });
  const attach = (first: number) =>
    client.unary(KVService.txn, {
      success: Array.from({ length: 5400 }, (_, at) => ({
        requestPut: { key: key(first + at), lease },
      })),
    });
  await attach(0);
  await expect(attach(5400)).rejects.toMatchObject({
    code: GrpcCode.resourceExhausted,
    details: expect.stringMatching(/has 5400 keys.*32 MiB.*nothing was written/),
  });
});

describe.each([0, 2])("with %i client threads", (threads) => {
  test("--memory-limit: a write whose response is too large is applied, and says so", async () => {
    const { client, lines } = await filledMember(threads);
    expect(lines.map(({ message }) => message)).toContainEqual(
      expect.stringContaining("below the minimum"),
    );
    const ranges = (count: number) =>
      Array.from({ length: count }, () => ({ requestRange: PREFIX }));
    const success = [{ requestPut: OTHER }, ...ranges(100)];
    await expect(client.unary(KVService.txn, { success })).rejects.toMatchObject({
      code: GrpcCode.resourceExhausted,
      details: expect.stringMatching(/the request was applied.*16 MiB/),
    });
    const { responses } = await client.unary(KVService.txn, {
      success: [
        { requestTxn: { success: ranges(1) } },
        { requestDeleteRange: { ...PREFIX, prevKv: true } },
        { requestPut: { ...OTHER, prevKv: true } },
        ...ranges(1),
      ],
    });
    const [nested, deleted, put, after] = responses;
    const listed = nested?.responseTxn?.responses[0]?.responseRange;
    expect(listed).toMatchObject({ count: KEYS, header: { revision: KEYS + 2 } });
    expect(deleted?.responseDeleteRange?.deleted).toBe(KEYS);
    for (const kvs of [listed?.kvs, deleted?.responseDeleteRange?.prevKvs]) {
      expect(kvs?.filter(({ value }) => VALUE.equals(value))).toHaveLength(KEYS);
    }
    expect(put?.responsePut?.prevKv?.version).toBe(1);
    expect(after?.responseRange).toMatchObject({ count: 0, header: { revision: KEYS + 3 } });
  });

  test("unread responses share one limit, and other clients continue", async () => {
    const member = await filledMember(threads);
    const errors: (string | undefined)[] = [];
    for (let at = 0; at < 8; at++) errors.push(await leaveUnread(member));
    expect(errors.filter((error) => error === undefined)).toHaveLength(5);
    expect(errors.at(-1)).toContain("32 MiB");
    await member.client.unary(KVService.put, { ...OTHER, value: Buffer.alloc(1_400_000) });
    const { count } = await member.client.unary(KVService.range, { ...PREFIX, keysOnly: true });
    expect(count).toBe(KEYS);
  });

  test("a stream that sends many windows of renewals gets every response", async () => {
    const { client } = await startMember(`--client-threads=${threads}`);
    const { ID } = await client.unary(LeaseService.leaseGrant, { TTL: 60 });
    const stream = client.bidi(LeaseService.leaseKeepAlive);
    for (let at = 0; at < 1500; at++) stream.write({ ID });
    stream.end();
    expect(await stream.toArray()).toHaveLength(1500);
  });
});
