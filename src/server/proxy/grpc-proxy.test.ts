// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../../test/support/harness/free-port.ts";
import { GrpcClient } from "../../../test/support/harness/grpc-client.ts";
import {
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
} from "../../api/gen/etcdserverpb.ts";
import { GrpcCode, type RpcError, rpcErrors } from "../../api/rpc-errors.ts";
import type { Method, StreamHandler, UnaryHandler } from "../h2/index.ts";
import { type Served, serve } from "../h2/testing/served-endpoint.ts";
import { listen } from "../net/index.ts";
import type { GrpcProxyConfig } from "./index.ts";
import { startProxy } from "./testing/start-proxy.ts";

const key = Buffer.from("a");

/** A simple cluster: its revision counts calls, and it records the callers. */
async function fakeCluster(): Promise<{ served: Served; callers: (string | undefined)[] }> {
  const callers: (string | undefined)[] = [];
  const unary = (handler: UnaryHandler): Method => ({ kind: "unary", handler });
  const served = await serve({
    [KVService.range.path]: unary((call) => {
      callers.push(call.metadata.get("token"));
      const header = { revision: callers.length };
      call.respond(KVService.range.response.encode({ header }));
    }),
    [KVService.put.path]: unary((call) => call.respond(KVService.put.response.encode({}))),
    [KVService.compact.path]: unary((call) => {
      call.fail(rpcErrors.compacted.code, rpcErrors.compacted.message);
    }),
    [LeaseService.leaseKeepAlive.path]: {
      kind: "stream",
      handler: (call) => ({
        onMessage: (message) => {
          const { ID } = LeaseService.leaseKeepAlive.request.decode(message);
          call.write(LeaseService.leaseKeepAlive.response.encode({ ID }));
        },
        onHalfClose: () => call.end(),
        onCancel: () => {},
      }),
    },
  });
  return { served, callers };
}

async function proxyTo(port: number, config: Partial<GrpcProxyConfig> = {}): Promise<GrpcClient> {
  const proxy = await startProxy([`127.0.0.1:${port}`], config);
  const client = new GrpcClient(`127.0.0.1:${proxy.port}`);
  onTestFinished(() => client.close());
  return client;
}

test("what one caller has read is not shown to another one", async () => {
  const { served, callers } = await fakeCluster();
  const client = await proxyTo(served.port);
  const read = async (token?: string): Promise<number | undefined> => {
    const options = token === undefined ? {} : { metadata: { token } };
    const request = { key, serializable: true };
    return (await client.unary(KVService.range, request, options)).header?.revision;
  };
  expect([await read("alice"), await read("alice"), await read("bob"), await read()]).toEqual([
    1, 1, 2, 3,
  ]);
  expect(callers).toEqual(["alice", "bob", undefined]);
  await client.unary(KVService.put, { key });
  expect(await read("alice")).toBe(4);
});

test("the cluster's errors come as they are, and what it lacks is told", async () => {
  const { served } = await fakeCluster();
  const client = await proxyTo(served.port);
  await expect(client.unary(KVService.compact, { revision: 1 })).rejects.toMatchObject({
    code: rpcErrors.compacted.code,
    details: rpcErrors.compacted.message,
  });
  await expect(client.unary(AuthService.authStatus, {})).rejects.toMatchObject({
    code: GrpcCode.unimplemented,
  });
});

test("a keep-alive stream ends behind its last answer", async () => {
  const { served } = await fakeCluster();
  const client = await proxyTo(served.port);
  const stream = client.bidi(LeaseService.leaseKeepAlive);
  for (const ID of [1n, 2n, 3n]) stream.write({ ID });
  stream.end();
  const answers: bigint[] = [];
  for await (const { ID } of stream) answers.push(ID);
  expect(answers).toEqual([1n, 2n, 3n]);
});

/** Members whose first stream responds to the lease 2, and then ends with `error`. */
async function renewedDespite(
  error: RpcError | undefined,
  { metadata = {}, isSingleUse = false, members = 1 },
) {
  const { path, request, response } = LeaseService.leaseKeepAlive;
  const streams: bigint[][] = [];
  const handler: StreamHandler = (call) => {
    const ids: bigint[] = [];
    const isFirst = streams.push(ids) === 1 || isSingleUse;
    const onMessage = (message: Uint8Array): void => {
      const { ID } = request.decode(message);
      ids.push(ID);
      if (!isFirst || ID === 2n) call.write(response.encode({ ID }));
      if (!isFirst || ID !== 3n) return;
      if (error === undefined) call.end();
      else call.fail(error.code, error.message);
    };
    return { onMessage, onHalfClose: () => {}, onCancel: () => {} };
  };
  const member = async (): Promise<string> =>
    `127.0.0.1:${(await serve({ [path]: { kind: "stream", handler } })).port}`;
  const proxy = await startProxy(await Promise.all(Array.from({ length: members }, member)));
  const client = new GrpcClient(`127.0.0.1:${proxy.port}`);
  onTestFinished(() => client.close());
  const stream = client.bidi(LeaseService.leaseKeepAlive, { metadata });
  for (const ID of [1n, 2n, 3n]) stream.write({ ID });
  if (isSingleUse) stream.end();
  const answers: bigint[] = [];
  for await (const { ID } of stream) if (answers.push(ID) === 3) stream.end();
  return { answers, repeated: streams[1] };
}

test.each([rpcErrors.stopped, rpcErrors.timeout, rpcErrors.noLeader, undefined])(
  "unanswered renewals are repeated when a member ends its stream with %o",
  async (error) => {
    expect(await renewedDespite(error, { members: 2 })).toEqual({
      answers: [2n, 1n, 3n],
      repeated: [1n, 3n],
    });
  },
);

test.each([
  [rpcErrors.permissionDenied, {}],
  [rpcErrors.invalidAuthToken, { token: "expired" }],
  [rpcErrors.noLeader, { hasleader: "true" }],
])("a keep-alive stream ends with %o, which its client must handle", async (error, metadata) => {
  const status = { code: error.code, details: error.message };
  await expect(renewedDespite(error, { metadata })).rejects.toMatchObject(status);
});

test("without any member, the keep-alive streams of all clients end", async () => {
  const handler: StreamHandler = (call) => ({
    onMessage: () => void call.write(LeaseService.leaseKeepAlive.response.encode({ ID: 1n })),
    onHalfClose: () => {},
    onCancel: () => {},
  });
  const member = await serve({ [LeaseService.leaseKeepAlive.path]: { kind: "stream", handler } });
  const proxy = await startProxy([`127.0.0.1:${member.port}`]);
  const renewing = async (agent: string) => {
    const options = { "grpc.primary_user_agent": agent };
    const client = new GrpcClient(`127.0.0.1:${proxy.port}`, undefined, options);
    onTestFinished(() => client.close());
    const metadata = { "client-api-version": "3.7" };
    const stream = client.bidi(LeaseService.leaseKeepAlive, { metadata });
    const responses = stream[Symbol.asyncIterator]();
    stream.write({ ID: 1n });
    await responses.next();
    return { end: responses.next().catch(String) };
  };
  const [other, go] = [await renewing("jetcd"), await renewing("grpc-go/1.70.0")];
  await member.close();
  expect(await go.end).toMatch(/UNAVAILABLE.*no healthy member/);
  expect(await other.end).toMatch(/UNAVAILABLE.*no healthy member/);
});

test("a client that has sent its last renewal learns that there is no leader", async () => {
  const renewed = renewedDespite(rpcErrors.noLeader, { isSingleUse: true });
  await expect(renewed).rejects.toMatchObject({ details: rpcErrors.noLeader.message });
});

test("the member list shows the proxy where it has an address, and members are not promoted", async () => {
  const { served } = await fakeCluster();
  const client = await proxyTo(served.port, { advertisedUrl: "127.0.0.1:23790" });
  const { members } = await client.unary(ClusterService.memberList, {});
  expect(members.map(({ clientURLs }) => clientURLs)).toEqual([["127.0.0.1:23790"]]);
  await expect(client.unary(ClusterService.memberPromote, {})).rejects.toMatchObject({
    code: GrpcCode.unknown,
    details: "not implemented",
  });
});

test("calls wait for a cluster that is away", async () => {
  const port = await freePort();
  const client = await proxyTo(port);
  const put = client.unary(KVService.put, { key });
  const { served } = await fakeCluster();
  const late = await listen({
    url: `http://127.0.0.1:${port}`,
    onSocket: (socket) => served.endpoint.accept(socket),
  });
  onTestFinished(() => late.close());
  await put;
});

test("serializable reads do not go back in time", async () => {
  const members = await Promise.all(
    [3, 9].map((revision) =>
      serve({
        [KVService.range.path]: {
          kind: "unary",
          handler: (call) =>
            call.respond(KVService.range.response.encode({ header: { revision }, more: true })),
        },
      }),
    ),
  );
  const endpoints = members.map(({ port }) => `127.0.0.1:${port}`);
  const proxy = await startProxy(endpoints, { isOrdered: true });
  const client = new GrpcClient(`127.0.0.1:${proxy.port}`);
  onTestFinished(() => client.close());
  const read = async (name: string): Promise<number | undefined> => {
    const request = { key: Buffer.from(name), serializable: true };
    return (await client.unary(KVService.range, request)).header?.revision;
  };
  let count = 0;
  await expect.poll(() => read(`key ${count++}`)).toBe(9);
  for (const name of ["a", "b", "c", "a", "key 0"]) expect(await read(name)).toBe(9);
});

test("calls follow the members to new addresses", async () => {
  const { served } = await fakeCluster();
  const members = [
    { name: "new", clientURLs: [`http://127.0.0.1:${served.port}`] },
    { name: "learner", clientURLs: ["http://127.0.0.1:1"], isLearner: true },
    { name: "", clientURLs: ["http://127.0.0.1:1"] },
  ];
  const old = await serve({
    [ClusterService.memberList.path]: {
      kind: "unary",
      handler: (call) => call.respond(ClusterService.memberList.response.encode({ members })),
    },
  });
  const client = await proxyTo(old.port, {
    cluster: {
      endpoints: [`127.0.0.1:${old.port}`],
      client: {},
      certFile: "",
      readTls: () => undefined,
      syncIntervalMs: 10,
    },
  });
  const put = () =>
    client.unary(KVService.put, { key }).then(
      () => "done",
      ({ code }) => code,
    );
  await expect.poll(put).toBe("done");
});
