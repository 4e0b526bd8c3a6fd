// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { MethodCounters } from "../h2/method-table.ts";
import { MetricRegistry } from "../telemetry/index.ts";
import { collectEndpointMetrics } from "./endpoint-metrics.ts";

test("a gRPC method shows with all seventeen codes from the start, an election once it is called", () => {
  const registry = new MetricRegistry();
  const put = new MethodCounters("/etcdserverpb.KV/Put", "unary");
  const campaign = new MethodCounters("/v3electionpb.Election/Campaign", "unary");
  put.started = 3;
  put.handled[0] = 2;
  put.handled[2] = 1;
  collectEndpointMetrics(registry, { counters: [put, campaign] });
  const lines = registry.format().split("\n");
  const handled = lines.filter((line) => line.startsWith("grpc_server_handled_total{"));
  expect(handled.length).toBe(17);
  const call = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"';
  expect(handled).toContain(`grpc_server_handled_total{grpc_code="OK",${call}} 2`);
  expect(handled).toContain(`grpc_server_handled_total{grpc_code="Unknown",${call}} 1`);
  expect(lines).toContain(`grpc_server_started_total{${call}} 3`);
  campaign.started = 1;
  expect(registry.format()).toContain('grpc_method="Campaign"');
});
