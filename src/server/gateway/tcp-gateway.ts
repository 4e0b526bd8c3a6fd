// SPDX-License-Identifier: Apache-2.0

import { connect, type Socket } from "node:net";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { invariant } from "../../base/invariant.ts";
import { systemErrorText } from "../../base/system-error.ts";
import { socketLookup } from "../../platform/name-resolver.ts";
import { type Listener, listen } from "../net/index.ts";
import { hostAndPort } from "./address.ts";
import type { Remotes } from "./remotes.ts";

const CALLER = "gateway/tcp-gateway.ts";
/** A server that does not accept a connection in this time has failed. */
const DIAL_MS_MAX = 5000;

export interface TcpGatewayOptions {
  readonly remotes: Remotes;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Maximum number of clients; each takes two open files. Further ones are refused. */
  readonly clientsMax: number;
}

/** Forwards bytes between clients and a working server without interpreting them. */
export class TcpGateway {
  readonly #options: TcpGatewayOptions;
  /** Connections to servers, including those that are being opened. */
  readonly #servers = new Set<Socket>();
  #listener: Listener | undefined;

  constructor(options: TcpGatewayOptions) {
    this.#options = options;
  }

  /** Takes `host:port` or `:port`, and resolves with the port; rejects with `ListenError`. */
  async listen(address: string): Promise<number> {
    const onSocket = (client: Socket): void => void this.#serve(client);
    const url = `http://${address.replace(/^:/, "0.0.0.0:")}`;
    this.#listener = await listen({ url, onSocket });
    return this.#listener.port;
  }

  async close(): Promise<void> {
    for (const server of this.#servers) server.destroy();
    await this.#listener?.close();
  }

  async #serve(client: Socket): Promise<void> {
    client.on("error", () => client.destroy());
    const clients = this.#listener?.openSockets ?? 0;
    if (clients > this.#options.clientsMax) return void client.destroy();
    const server = await this.#dial(client);
    if (server === undefined) return void client.destroy();
    if (client.destroyed) return void server.destroy();
    client.pipe(server).pipe(client);
    client.once("close", () => server.destroy());
    server.once("close", () => client.destroy());
  }

  /** Tries one server after another, each at most once. */
  async #dial(client: Socket): Promise<Socket | undefined> {
    const { remotes, clock, logger } = this.#options;
    for (let tries = 0; tries < remotes.size && !client.destroyed; tries++) {
      const remote = remotes.pick(clock.monotonicMs());
      if (remote === undefined) break;
      const { address } = remote;
      try {
        const server = await this.#open(address);
        if (remotes.report(address, true, clock.monotonicMs())) {
          logger.log("info", CALLER, "activated", { address });
        }
        return server;
      } catch (error) {
        const fields = { address, error: systemErrorText(error) };
        if (remotes.report(address, false, clock.monotonicMs())) {
          logger.log("warn", CALLER, "deactivated endpoint", fields);
        }
      }
    }
    return undefined;
  }

  #open(address: string): Promise<Socket> {
    const place = hostAndPort(address);
    invariant(place !== undefined, `the address ${address} was checked before`);
    const socket = connect({
      ...place,
      lookup: socketLookup,
      allowHalfOpen: true,
      noDelay: true,
      keepAlive: true,
    });
    this.#servers.add(socket);
    socket.on("error", () => socket.destroy());
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        socket.destroy(new Error(`no connection after ${DIAL_MS_MAX} ms`));
      }, DIAL_MS_MAX);
      socket.once("close", () => {
        clearTimeout(timer);
        this.#servers.delete(socket);
      });
      socket.once("error", reject);
      socket.once("connect", () => {
        clearTimeout(timer);
        resolve(socket);
      });
    });
  }
}
