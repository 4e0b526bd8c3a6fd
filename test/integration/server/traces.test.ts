// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { TraceCollector } from "../../support/harness/trace-collector.ts";

const key = Buffer.from("<k>");
let collector: TraceCollector;
let server: ServerProcess;
let client: GrpcClient;

beforeAll(async () => {
  const command = etcdxCommand();
  collector = await TraceCollector.start();
  const tracing = ["--enable-distributed-tracing", "--distributed-tracing-address"];
  vi.stubEnv("OTEL_EXPORTER_OTLP_HEADERS", "Authorization=Basic%20YQ==,tenant=a");
  vi.stubEnv("OTEL_RESOURCE_ATTRIBUTES", "zone=z1,service.name=other");
  server = await ServerProcess.start(command, {
    args: [
      ...[...tracing, collector.address, "--log-level=debug"],
      ...["--distributed-tracing-service-name=s1", "--distributed-tracing-instance-id=i1"],
    ],
  });
  vi.unstubAllEnvs();
  client = new GrpcClient(server.endpoint);
});
afterAll(async () => {
  client.close();
  await server.dispose();
  collector.close();
});

test("a call is traced when its client wants it, and all spans are sent before the end", async () => {
  const trace = "0af7651916cd43dd8448eb211c80319c";
  const parent = "b7ad6b7169203331";
  await client.unary(KVService.put, { key });
  for (const sampled of ["01", "00"]) {
    const metadata = { traceparent: `00-${trace}-${parent}-${sampled}` };
    await client.unary(KVService.put, { key }, { metadata });
  }
  const pages = await Promise.all(
    ["requests?fam=grpc.Recv.etcdserverpb.KV&exp=1", "events?fam=assembly"].map(async (path) => {
      const answer = await fetch(`${server.url}/debug/${path}`);
      return answer.text();
    }),
  );
  expect(pages[0]).toContain(`recv: {&#34;key&#34;:&#34;${key.toString("base64")}&#34;}`);
  expect(pages[1]).toContain("ready to serve client requests");

  await server.kill("SIGTERM");
  const bytes = (hex: string): string => Buffer.from(hex, "hex").toString("base64");
  const [inner, outer, ...others] = collector.spans;
  expect(others).toEqual([]);
  expect(inner).toMatchObject({ name: "put", parentSpanId: outer?.spanId });
  expect(outer).toMatchObject({ traceId: bytes(trace), parentSpanId: bytes(parent) });
  expect(outer?.resource).toEqual({
    "service.name": "s1",
    "service.instance.id": "i1",
    zone: "z1",
  });
  expect(collector.headers).toMatchObject({ authorization: "Basic YQ==", tenant: "a" });
});

test("a stop does not wait to send a rejected batch again", async () => {
  const alone = await ServerProcess.start(etcdxCommand(), {
    args: [
      ...["--enable-distributed-tracing", "--distributed-tracing-sampling-rate=1000000"],
      ...["--distributed-tracing-address", collector.address],
    ],
  });
  collector.rejections = 10;
  await alone.kill("SIGTERM");
  expect(collector.rejections).toBe(9);
  await alone.dispose();
});

test("a collector that is away costs the traces, and is told once", async () => {
  const command = etcdxCommand();
  collector.close();
  const alone = await ServerProcess.start(command, {
    args: [
      ...["--enable-distributed-tracing", "--distributed-tracing-sampling-rate=1000000"],
      ...["--distributed-tracing-address", collector.address],
    ],
  });
  await alone.kill("SIGTERM");
  expect(alone.log.match(/cannot send traces to the collector/g)).toHaveLength(1);
  await alone.dispose();
});
