// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import type { Logger } from "../../base/contracts/logger.ts";
import type { MemberUrl, TlsConfig } from "../config/index.ts";
import { ConnectionGate } from "./connection-gate.ts";
import type { ConnectionLimit } from "./connection-limit.ts";
import { startingProbes } from "./early-response.ts";
import { PortGroup } from "./port-group.ts";

/** Where clients reach a member. */
export interface ClientUrls {
  readonly clients: readonly MemberUrl[];
  /** For HTTP without gRPC. */
  readonly http: readonly MemberUrl[];
  /** For metrics and probes alone. */
  readonly metrics: readonly MemberUrl[];
}

/** Serves the connections of each of these ports. */
export interface Acceptor {
  accept(socket: Socket): void;
  acceptHttp(socket: Socket): void;
  acceptMetrics(socket: Socket): void;
}

/** The ports for clients. Who connects before they are served waits. */
export class ClientPorts {
  readonly #gates: readonly ConnectionGate[];
  readonly #groups: readonly PortGroup[];

  constructor(tls: TlsConfig, limit: ConnectionLimit, logger: Logger) {
    const gates = [new ConnectionGate(limit), new ConnectionGate(), new ConnectionGate()] as const;
    const [clients, http, metrics] = gates;
    this.#gates = gates;
    this.#groups = [
      new PortGroup("client", tls, clients, logger),
      new PortGroup("client", tls, http, logger),
      new PortGroup("metrics", tls, metrics, logger),
    ];
  }

  /** Rejects with a `ListenError`. */
  async listen({ clients, http, metrics }: ClientUrls, reusePort: boolean): Promise<void> {
    for (const [index, urls] of [clients, http, metrics].entries()) {
      await this.#groups[index]?.listen(urls, reusePort);
    }
  }

  /** Where clients reach the member, with the real ports. */
  get urls(): readonly string[] {
    return this.#groups[0]?.urls ?? [];
  }

  /** When the certificates end that the ports show, in Unix milliseconds. */
  get certificateEnds(): readonly (readonly [string, number])[] {
    return this.#groups[0]?.certificateEnds ?? [];
  }

  /** Until `serve`, `/readyz` fails with this reason and `/livez` succeeds. */
  reportWaiting(reason: string): void {
    for (const gate of this.#gates) gate.respondEarly(startingProbes(reason));
  }

  serve(by: Acceptor): void {
    const [clients, http, metrics] = this.#gates;
    clients?.open((socket) => by.accept(socket));
    http?.open((socket) => by.acceptHttp(socket));
    metrics?.open((socket) => by.acceptMetrics(socket));
  }

  /** Accepts nothing more; resolves when every connection is closed. */
  async stop(): Promise<void> {
    await Promise.all(this.#groups.map((group) => group.stop()));
  }

  /** Accepts nothing more, and closes the connections immediately. */
  async close(): Promise<void> {
    await Promise.all(this.#groups.map((group) => group.close()));
  }
}
