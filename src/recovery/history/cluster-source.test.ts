// SPDX-License-Identifier: Apache-2.0

import { afterEach, beforeEach, expect, test } from "vitest";
import { FakeServer } from "../../../test/integration/commands/fake-server.ts";
import {
  KVService,
  RangeRequest,
  type RangeResponse,
  WatchService,
} from "../../api/gen/etcdserverpb.ts";
import { KeyValue } from "../../api/gen/mvccpb.ts";
import type { Init } from "../../api/message-codec.ts";
import { GrpcCode, rpcErrors } from "../../api/rpc-errors.ts";
import { prefixRange } from "../../base/key-range.ts";
import { Client } from "../../client/index.ts";
import { clusterSource } from "./cluster-source.ts";

let server: FakeServer;
let client: Client;
beforeEach(async () => {
  server = await FakeServer.start();
  client = new Client({ endpoints: [server.endpoint] });
});
afterEach(() => {
  client.close();
  server.stop();
});

const answer = (names: string, more = false): Init<RangeResponse> => ({
  header: { revision: 9, clusterId: 1n, memberId: 1n, raftTerm: 1 },
  kvs: [...names].map((name) => KeyValue.create({ key: Buffer.from(name) })),
  more,
});

async function read(revision = 0): Promise<string> {
  const range = prefixRange("");
  const source = await clusterSource({ client, range, revision, patienceMs: 5000 });
  const names: string[] = [];
  for await (const kvs of source.pieces(range)) {
    for (const { key } of kvs) names.push(Buffer.from(key).toString());
  }
  return names.join("");
}

const requests = (path: string): RangeRequest[] =>
  server.recorded.filter((call) => call.path === path).map((r) => RangeRequest.decode(r.request));

test("pairs are streamed at the revision of the first answer", async () => {
  server.answer(KVService.range, answer(""));
  server.stream(
    KVService.rangeStream,
    { rangeResponse: answer("ab") as RangeResponse },
    { rangeResponse: answer("c") as RangeResponse },
  );
  expect(await read()).toBe("abc");
  expect(requests(KVService.rangeStream.path)).toMatchObject([{ revision: 9, limit: 0 }]);
});

test("a member without such streams is read in pages", async () => {
  server.answer(KVService.range, answer("ab", true), answer("c"));
  expect(await read(7)).toBe("abc");
  const pages = requests(KVService.range.path);
  expect(pages.map(({ revision }) => revision)).toEqual([7, 7]);
  expect(Buffer.from(pages[1]?.key ?? []).toString()).toBe("b\0");
});

test("a page that is too large is asked for in smaller ones", async () => {
  const details = "grpc: received message larger than max (9 vs. 5)";
  const failure = { code: GrpcCode.resourceExhausted, details };
  server.answer(KVService.range, failure, answer("a"));
  expect(await read(7)).toBe("a");
  expect(requests(KVService.range.path).map(({ limit }) => limit)).toEqual([100, 13]);
});

test("a revision that is gone is answered with the oldest there is", async () => {
  const { code, message: details } = rpcErrors.compacted;
  server.answer(KVService.range, { code, details });
  server.answer(KVService.rangeStream, { code, details });
  server.stream(WatchService.watch, { created: true }, { canceled: true, compactRevision: 42 });
  await expect(read(7)).rejects.toThrow(/^revision 7 has been compacted; the oldest .* is 42;/);
});
