// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import type { Logger } from "../../base/contracts/logger.ts";
import { isSecureUrl } from "../../base/secure-url.ts";
import type { TlsConfig } from "../config/index.ts";
import type { GrpcEndpoint } from "../h2/index.ts";
import { Protocols } from "../http/index.ts";
import { type HttpHandler, type Listener, listen } from "../net/index.ts";
import { RenewedIdentity, TlsPort } from "../tls/index.ts";

export interface PortsOptions {
  readonly tls: TlsConfig | undefined;
  /** For both ports together; further clients are rejected. */
  readonly clientsMax: number;
  readonly logger: Logger;
}

/** The proxy's port, and a separate one for only metrics and health. */
export class Ports {
  readonly #protocols: Protocols;
  readonly #options: PortsOptions;
  readonly #identity: RenewedIdentity | undefined;
  readonly #listeners: Listener[] = [];

  /** Throws if the certificates are unusable. */
  constructor(grpc: GrpcEndpoint, http: HttpHandler, options: PortsOptions) {
    const { tls, logger } = options;
    this.#options = options;
    this.#identity = tls === undefined ? undefined : new RenewedIdentity(tls, logger);
    this.#protocols = new Protocols(grpc, http, false);
  }

  /** Serves everything; resolves with the port, rejects with a `ListenError`. */
  listen(address: string): Promise<number> {
    const isSecured = this.#identity !== undefined;
    return this.#listen(`http://${address}`, isSecured, (socket) => this.#protocols.accept(socket));
  }

  /** Serves HTTP at a URL, with TLS for `https`. */
  listenForHttp(url: string): Promise<number> {
    const isSecured = isSecureUrl(url);
    if (isSecured && this.#identity === undefined) {
      const text = `cannot listen on TLS for ${url}: KeyFile and CertFile are not presented`;
      return Promise.reject(new Error(text));
    }
    const plain = url.replace(/^(http|unix)s:/, "$1:");
    return this.#listen(plain, isSecured, (socket) => this.#protocols.acceptHttp(socket));
  }

  async close(): Promise<void> {
    this.#protocols.close();
    await Promise.all(this.#listeners.map((listener) => listener.close()));
  }

  async #listen(url: string, isSecured: boolean, serve: (socket: Socket) => void): Promise<number> {
    const accepted = (socket: Socket): void => {
      serve(socket);
      // The protocol detection has paused it.
      if (socket.isPaused()) socket.resume();
    };
    const port = isSecured ? this.#secured(accepted) : undefined;
    const listener = await listen({
      url,
      onSocket: (socket) => {
        const open = this.#listeners.reduce((sum, { openSockets }) => sum + openSockets, 0);
        if (open > this.#options.clientsMax) socket.destroy();
        else if (port === undefined) accepted(socket);
        else port.accept(socket);
      },
    });
    this.#listeners.push(listener);
    return listener.port;
  }

  #secured(accepted: (socket: Socket) => void): TlsPort | undefined {
    const { tls, logger } = this.#options;
    const identity = this.#identity;
    if (tls === undefined || identity === undefined) return undefined;
    return new TlsPort({ name: "client", tls, identity, takesPlainText: false, accepted, logger });
  }
}
