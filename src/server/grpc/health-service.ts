// SPDX-License-Identifier: Apache-2.0

import { GrpcCode } from "../../api/rpc-errors.ts";
import { WireReader } from "../../base/wire-reader.ts";
import type { Method, UnaryCall } from "../h2/index.ts";
import type { Methods, UnaryMethods } from "./service.ts";
import { singleRequest } from "./single-request.ts";

export const HEALTH_PATHS = {
  check: "/grpc.health.v1.Health/Check",
  list: "/grpc.health.v1.Health/List",
  watch: "/grpc.health.v1.Health/Watch",
} as const;

/** `HealthCheckResponse { status: SERVING }` of the gRPC health protocol. */
const SERVING = Uint8Array.of(0x08, 0x01);
/** `HealthCheckResponse { status: NOT_SERVING }`. */
const NOT_SERVING = Uint8Array.of(0x08, 0x02);
/** `HealthCheckResponse { status: SERVICE_UNKNOWN }`. */
const SERVICE_UNKNOWN = Uint8Array.of(0x08, 0x03);
/** `HealthListResponse { statuses: { "": … } }`, up to the status. */
const LIST_HEAD = [0x0a, 0x06, 0x0a, 0x00, 0x12, SERVING.length];

/** Whether a stall keeps the member from serving. The listeners are called when that may have changed. */
export interface StallReports {
  readonly isUnhealthy: boolean;
  readonly listeners: Set<() => void>;
}

const statusOf = ({ isUnhealthy }: StallReports): Uint8Array =>
  isUnhealthy ? NOT_SERVING : SERVING;

/**
 * The unary methods of `grpc.health.v1.Health` for the whole server, whose service name is "": it
 * is serving unless it is stalled. Other names are unknown.
 */
export function healthMethods(stalls: StallReports): UnaryMethods {
  return new Map([
    [
      HEALTH_PATHS.check,
      (call: UnaryCall, message: Uint8Array): void => {
        if (serviceName(message) === "") call.respond(statusOf(stalls));
        else call.fail(GrpcCode.notFound, "unknown service");
      },
    ],
    [
      HEALTH_PATHS.list,
      (call: UnaryCall, message: Uint8Array): void => {
        checkEmpty(message);
        call.respond(Uint8Array.of(...LIST_HEAD, ...statusOf(stalls)));
      },
    ],
  ]);
}

/** The health service's `Watch`, which sends the status immediately and after each change. */
export function healthStreams(stalls: StallReports): Methods {
  const watch: Method = {
    kind: "stream",
    handler: (call) => {
      let name = "";
      let sent: Uint8Array | undefined;
      let isFull = false;
      const update = (): void => {
        const status = name === "" ? statusOf(stalls) : SERVICE_UNKNOWN;
        if (status === sent || isFull || call.ended) return;
        sent = status;
        isFull = !call.write(status);
      };
      return singleRequest(call, {
        read: (message) => {
          name = serviceName(message);
        },
        begin: () => {
          stalls.listeners.add(update);
          update();
        },
        onDrain: () => {
          isFull = false;
          update();
        },
        onCancel: () => void stalls.listeners.delete(update),
      });
    },
  };
  return new Map([[HEALTH_PATHS.watch, watch]]);
}

/** A message without known fields. May throw a `WireError`. */
function checkEmpty(message: Uint8Array): void {
  const reader = new WireReader(message);
  while (reader.position < reader.end) reader.skip(reader.tag());
}

/** May throw a `WireError`. */
function serviceName(message: Uint8Array): string {
  const reader = new WireReader(message);
  let name = "";
  while (reader.position < reader.end) {
    const tag = reader.tag();
    if (tag === 0x0a) name = reader.string();
    else reader.skip(tag);
  }
  return name;
}
