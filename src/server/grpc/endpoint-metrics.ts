// SPDX-License-Identifier: Apache-2.0

import * as etcdserverpb from "../../api/gen/etcdserverpb.ts";
import * as v3electionpb from "../../api/gen/v3electionpb.ts";
import * as v3lockpb from "../../api/gen/v3lockpb.ts";
import type { MethodDescriptor } from "../../api/message-codec.ts";
import type { GrpcEndpoint } from "../h2/index.ts";
import type { MetricRegistry } from "../telemetry/index.ts";
import { HEALTH_PATHS } from "./health-service.ts";

type CallType = "unary" | "client_stream" | "server_stream" | "bidi_stream";
type Counters = GrpcEndpoint["counters"][number];

/** The names of gRPC's status codes, 0 to 16. */
const codeNames = [
  "OK",
  "Canceled",
  "Unknown",
  "InvalidArgument",
  "DeadlineExceeded",
  "NotFound",
  "AlreadyExists",
  "PermissionDenied",
  "ResourceExhausted",
  "FailedPrecondition",
  "Aborted",
  "OutOfRange",
  "Unimplemented",
  "Internal",
  "Unavailable",
  "DataLoss",
  "Unauthenticated",
] as const;

/** The type of each method of etcd's API and of the health service, by its path. */
export function callTypes(): Map<string, CallType> {
  const types = new Map<string, CallType>([
    [HEALTH_PATHS.check, "unary"],
    [HEALTH_PATHS.list, "unary"],
    [HEALTH_PATHS.watch, "server_stream"],
  ]);
  const services = [etcdserverpb, v3electionpb, v3lockpb].flatMap((api) => Object.values(api));
  for (const service of services) {
    for (const method of Object.values(service)) {
      if (isMethod(method)) types.set(method.path, callType(method));
    }
  }
  return types;
}

function isMethod(value: unknown): value is MethodDescriptor<unknown, unknown> {
  return typeof value === "object" && value !== null && "requestStream" in value;
}

function callType(method: MethodDescriptor<unknown, unknown>): CallType {
  if (method.requestStream) return method.responseStream ? "bidi_stream" : "client_stream";
  return method.responseStream ? "server_stream" : "unary";
}

/**
 * etcd shows elections and locks after their first call, and all other methods from the start. It
 * does not have ours.
 */
function isShown({ path, started }: { readonly path: string; readonly started: number }): boolean {
  return started > 0 || !/^\/(?:v3electionpb|v3lockpb|etcdx)\./.test(path);
}

/**
 * Exposes an endpoint's counters per method, under the names of Go's gRPC library: every method
 * with every code from the start.
 */
export function collectEndpointMetrics(
  registry: MetricRegistry,
  grpc: Pick<GrpcEndpoint, "counters">,
): void {
  const types = callTypes();
  const labels = new Map<string, readonly [CallType, string, string]>();
  const labelsOf = ({ path }: Counters) => {
    const slash = path.lastIndexOf("/");
    const known = labels.get(path) ?? [
      types.get(path) ?? "unary",
      path.slice(1, slash),
      path.slice(slash + 1),
    ];
    labels.set(path, known);
    return known;
  };
  const shown = (): Counters[] => grpc.counters.filter(isShown);
  registry.collectEach("grpc_server_started_total", (emit) => {
    for (const method of shown()) emit(method.started, ...labelsOf(method));
  });
  registry.collectEach("grpc_server_msg_received_total", (emit) => {
    for (const method of shown()) emit(method.messagesReceived, ...labelsOf(method));
  });
  registry.collectEach("grpc_server_msg_sent_total", (emit) => {
    for (const method of shown()) emit(method.messagesSent, ...labelsOf(method));
  });
  registry.collectEach("grpc_server_handled_total", (emit) => {
    for (const method of shown()) {
      codeNames.forEach((name, code) => {
        emit(method.handled[code] ?? 0, ...labelsOf(method), name);
      });
    }
  });
  const sum = (field: "bytesReceived" | "bytesSent"): number =>
    grpc.counters.reduce((total, counters) => total + counters[field], 0);
  registry.collect("etcd_network_client_grpc_received_bytes_total", () => sum("bytesReceived"));
  registry.collect("etcd_network_client_grpc_sent_bytes_total", () => sum("bytesSent"));
}
