// SPDX-License-Identifier: Apache-2.0

import {
  KVService,
  LeaseService,
  MaintenanceService,
  RangeRequest,
} from "../../api/gen/etcdserverpb.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { ServerConfig } from "../config/index.ts";
import type { IsExempt } from "../h2/index.ts";
import { GrpcEndpoint, type GrpcEndpointOptions } from "../h2/index.ts";
import { createHttpHandler, type Endpoints, Protocols } from "../http/index.ts";
import { JsonGateway } from "../json-gateway/index.ts";
import { certificateNameOf } from "../tls/index.ts";
import type { Acceptor } from "./client-ports.ts";
import type { SharedLoad } from "./shared-load.ts";

/** The routes of the JSON gateway, except for those that only keep something alive. */
const WAITING_ROUTE = /^\/v3\w*\/(?!watch|(?:kv\/)?lease\/keepalive|maintenance\/status)/;

/** Requests that do not wait while the member is busy: probes and serializable reads need no Raft. */
const isExemptRequest: IsExempt = (path, message) => {
  if (message === undefined) return !WAITING_ROUTE.test(path);
  if (path === KVService.range.path) return isSerializable(message);
  return path === MaintenanceService.status.path || path.startsWith("/grpc.health.");
};

function isSerializable(message: Uint8Array): boolean {
  try {
    return RangeRequest.decode(message).serializable;
  } catch {
    // The handler reports the error.
    return false;
  }
}

const CALLER = "clients/front.ts";
/** gRPC takes this much more than `--max-request-bytes`, as etcd does. */
const GRPC_OVERHEAD_BYTES = 512 * 1024;
/** JSON takes this much more than gRPC: a third for base64, and some air. */
const JSON_BYTES_PER_BYTE = 2;

export interface FrontOptions
  extends Pick<
    GrpcEndpointOptions,
    "methods" | "clock" | "observers" | "callTook" | "isBusy" | "isBacklogged"
  > {
  readonly config: ServerConfig;
  /** The paths of HTTP besides the JSON gateway. */
  readonly endpoints: Endpoints;
  readonly logger: Logger;
  readonly load: SharedLoad;
}

/** Everything between the sockets of clients and the methods: gRPC, JSON and HTTP on one port. */
export class Front implements Acceptor {
  readonly grpc: GrpcEndpoint;
  readonly #protocols: Protocols;

  constructor({ config, endpoints, logger, load, ...options }: FrontOptions) {
    const requestBytesMax = config.maxRequestBytes + GRPC_OVERHEAD_BYTES;
    const http = createHttpHandler({
      access: config.http,
      endpoints,
      logger,
      ...(config.http.hasJsonGateway
        ? { gateway: (...exchange) => gateway.answer(...exchange) }
        : {}),
    });
    this.grpc = new GrpcEndpoint({
      ...options,
      limits: {
        maxReceiveBytes: requestBytesMax,
        maxConcurrentStreams: config.maxConcurrentStreams,
        heldBytesMax: load.memory.heldBytesMax,
      },
      held: load.held,
      waiting: load.waiting,
      isExempt: isExemptRequest,
      renewalPath: LeaseService.leaseKeepAlive.path,
      keepalive: config.grpcKeepalive,
      http,
      certificateNameOf,
      onProtocolError: (peerAddress, code, reason) => {
        const fields = { "remote-addr": peerAddress, code, reason };
        logger.log("warn", CALLER, "client broke the HTTP/2 protocol or a limit", fields);
      },
    });
    const gateway = new JsonGateway({
      calls: this.grpc.calls,
      requestBytesMax: JSON_BYTES_PER_BYTE * requestBytesMax,
      certificateNameOf,
    });
    this.#protocols = new Protocols(this.grpc, http, config.listenClientHttpUrls.length > 0);
  }

  accept: Acceptor["accept"] = (socket) => this.#protocols.accept(socket);
  acceptHttp: Acceptor["accept"] = (socket) => this.#protocols.acceptHttp(socket);
  acceptMetrics: Acceptor["accept"] = (socket) => this.#protocols.acceptMetrics(socket);

  /** Takes no new work and resolves when all calls have completed. */
  drain(): Promise<void> {
    return this.#protocols.drain();
  }

  close(): void {
    this.#protocols.close();
    this.grpc.close();
  }
}
