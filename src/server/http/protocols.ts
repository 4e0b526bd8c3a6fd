// SPDX-License-Identifier: Apache-2.0

import type { Server } from "node:http";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { GrpcEndpoint } from "../h2/index.ts";
import { type HttpHandler, type HttpResponse, ProtocolMux } from "../net/index.ts";
import { createHttpServer, serveMetricsOnly } from "./handler.ts";

/**
 * Chooses the server for a connection's protocol: our own endpoint for HTTP/2, Node for HTTP/1.1.
 */
export class Protocols {
  readonly #grpc: GrpcEndpoint;
  readonly #http1: Server;
  readonly #mux: ProtocolMux;
  /** HTTP/1.1 answers not yet sent; HTTP/2 has its own count. */
  #open = 0;
  #allSent: PromiseWithResolvers<void> | undefined;

  /** `isGrpcOnly`: HTTP has separate ports. */
  constructor(grpc: GrpcEndpoint, http: HttpHandler, isGrpcOnly: boolean) {
    this.#grpc = grpc;
    this.#http1 = createHttpServer((request, response) => {
      this.#begun(response);
      return http(request, response);
    });
    // Without TLS etcd serves only gRPC over HTTP/2.
    const kindsOf = (socket: Socket) =>
      socket instanceof TLSSocket && !isGrpcOnly ? "both" : "grpc";
    this.#mux = new ProtocolMux({
      http2: { accept: (socket, first) => grpc.accept(socket, first, kindsOf(socket)) },
      ...(isGrpcOnly ? {} : { http1: this.#http1 }),
    });
  }

  accept(socket: Socket): void {
    this.#mux.accept(socket);
  }

  /** Accepts a connection of a port without gRPC. */
  acceptHttp(socket: Socket): void {
    if (socket instanceof TLSSocket && socket.alpnProtocol === "h2") {
      this.#grpc.accept(socket, undefined, "http");
    } else this.#http1.emit("connection", socket);
  }

  /** Accepts a connection of a port with only metrics and probes. */
  acceptMetrics(socket: Socket): void {
    serveMetricsOnly(socket);
    this.acceptHttp(socket);
  }

  #begun(response: HttpResponse): void {
    this.#open++;
    if (this.#allSent !== undefined) response.setHeader("Connection", "close");
    response.once("close", () => {
      this.#open--;
      if (this.#open === 0) this.#allSent?.resolve();
    });
  }

  /** Resolves when all requests are answered; new clients are asked to leave. */
  async drain(): Promise<void> {
    this.#allSent = Promise.withResolvers();
    if (this.#open === 0) this.#allSent.resolve();
    this.#http1.closeIdleConnections();
    await Promise.all([this.#allSent.promise, this.#grpc.drain()]);
  }

  close(): void {
    this.#mux.close();
    this.#http1.closeAllConnections();
  }
}
