// SPDX-License-Identifier: Apache-2.0
// @module-tag monitoring
// Our traces have the same spans as etcd's.

import { once } from "node:events";
import { expect, test } from "vitest";
import * as api from "../../../src/api/gen/etcdserverpb.ts";
import type { Init, MethodDescriptor } from "../../../src/api/message-codec.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { type CollectedSpan, TraceCollector } from "../../support/harness/trace-collector.ts";

const genuine = genuineCommand();
const own = etcdxCommand();

const [a, b] = [Buffer.from("a"), Buffer.from("b")];
const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
const unread = { ...api.KVService.put, request: { ...api.PutRequest, encode: () => Buffer.of(8) } };

type Ask = (client: GrpcClient) => Promise<unknown>;

/** Sends one request on a stream and waits for the first answer. */
async function conversation<Q, R>(
  client: GrpcClient,
  method: MethodDescriptor<Q, R>,
  request: Init<Q>,
): Promise<void> {
  const stream = client.bidi(method);
  stream.write(request);
  await once(stream, "data");
  const over = once(stream, "status");
  stream.on("error", () => {});
  // A watch continues when its client ends its requests.
  if (method.path === api.WatchService.watch.path) stream.cancel();
  else stream.end();
  await over;
}

const put = { requestPut: { key: a, lease: 5n } };
const asked: readonly Ask[] = [
  (client) => client.unary(api.KVService.put, { key: a }, { metadata: { traceparent } }),
  (client) => client.unary(api.KVService.range, { key: a, rangeEnd: b, limit: 3 }),
  (client) => client.unary(api.KVService.range, { key: a, serializable: true, keysOnly: true }),
  (client) => client.unary(api.KVService.range, {}),
  (client) => client.unary(api.KVService.deleteRange, { key: b }),
  (client) => client.unary(api.LeaseService.leaseGrant, { ID: 5n, TTL: 100 }),
  (client) => client.unary(api.KVService.txn, { compare: [{ key: b }], success: [put] }),
  (client) => client.unary(api.KVService.txn, { success: [{ requestRange: { key: a } }] }),
  (client) => client.unary(api.LeaseService.leaseRevoke, { ID: 77n }),
  (client) => client.unary(api.KVService.compact, { revision: 2 }),
  (client) => client.unary(api.KVService.compact, { revision: 2 }),
  (client) => client.unary(api.ClusterService.memberList, {}),
  (client) => client.unary(unread, {}),
  (client) => conversation(client, api.WatchService.watch, { createRequest: { key: a } }),
  (client) => conversation(client, api.LeaseService.leaseKeepAlive, { ID: 5n }),
  (client) => client.serverStream(api.KVService.rangeStream, { key: a }).toArray(),
];

/** A span without the values that differ between servers and runs. */
function described(span: CollectedSpan, all: readonly CollectedSpan[]): string {
  const parent = all.find(({ spanId }) => spanId === span.parentSpanId)?.name ?? "";
  const { "server.port": _, ...attributes } = span.attributes;
  const events = span.events.map(({ name }) => name);
  const { name, kind, scope, resource, status } = span;
  const isRemote = parent === "" && span.parentSpanId !== "";
  // Go's protobuf library chooses one of two spaces in its errors, by the program's build.
  return JSON.stringify([
    ...[name, kind, scope, isRemote ? "the client's" : parent, status, events],
    ...[attributes, resource].map((pairs) => Object.entries(pairs).sort()),
  ]).replaceAll("\u00a0", " ");
}

async function spansOf(command: ServerCommand): Promise<string[]> {
  const collector = await TraceCollector.start();
  const server = await ServerProcess.start(command, {
    args: [
      "--enable-distributed-tracing",
      `--distributed-tracing-address=${collector.address}`,
      "--distributed-tracing-instance-id=m1",
      "--distributed-tracing-sampling-rate=1000000",
    ],
  });
  const client = new GrpcClient(server.endpoint);
  try {
    for (const ask of asked) await ask(client).catch(() => {});
    client.close();
    await server.kill("SIGTERM");
    const { spans } = collector;
    const probes = new Set(
      spans.flatMap(({ traceId, attributes }) =>
        attributes["range_begin"] === "etcdx-ready-probe" ? [traceId] : [],
      ),
    );
    return spans
      .filter(({ traceId }) => !probes.has(traceId))
      .map((span) => described(span, spans))
      .sort();
  } finally {
    await server.dispose();
    collector.close();
  }
}

test("calls make the spans that they make in etcd", async () => {
  if (genuine === undefined || own === undefined) return;
  expect(await spansOf(own)).toEqual(await spansOf(genuine));
});
