// SPDX-License-Identifier: Apache-2.0

import { connect, type Socket } from "node:net";
import type { Logger } from "../../base/contracts/logger.ts";
import { invariant } from "../../base/invariant.ts";
import { systemErrorText } from "../../base/system-error.ts";
import { timerDelay } from "../../base/timer-delay.ts";
import { socketLookup } from "../../platform/name-resolver.ts";
import { type Listener, listen } from "../net/index.ts";
import { hostAndPort } from "./address.ts";
import type { Remotes } from "./remotes.ts";

const CALLER = "gateway/tcp-gateway.ts";
/** A server that does not accept a connection in this time has failed. */
const DIAL_MS_MAX = 5000;
/** Keeps a retry delay of 0 from becoming a busy loop. */
const PROBE_DELAY_MS_MIN = 100;

export interface TcpGatewayOptions {
  readonly remotes: Remotes;
  readonly logger: Logger;
  /** Maximum number of clients; each takes two open files. Further ones are refused. */
  readonly clientsMax: number;
}

/** Forwards bytes between clients and a working server without interpreting them. */
export class TcpGateway {
  readonly #options: TcpGatewayOptions;
  /** Connections to servers, including those that are being opened. */
  readonly #servers = new Set<Socket>();
  /** The timer of the next or the current probe, for each server that is down. */
  readonly #probes = new Map<string, NodeJS.Timeout>();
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
    for (const timer of this.#probes.values()) clearTimeout(timer);
    this.#probes.clear();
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
    const { remotes, logger } = this.#options;
    const tried: string[] = [];
    while (!client.destroyed) {
      const remote = remotes.pick(tried);
      if (remote === undefined) break;
      const { address } = remote;
      tried.push(address);
      try {
        const server = await this.#open(address);
        this.#activate(address);
        return server;
      } catch (error) {
        const fields = { address, error: systemErrorText(error) };
        if (remotes.report(address, false)) {
          logger.log("warn", CALLER, "deactivated endpoint", fields);
          this.#probeLater(address);
        }
      }
    }
    return undefined;
  }

  #activate(address: string): void {
    const { remotes, logger } = this.#options;
    if (!remotes.report(address, true)) return;
    clearTimeout(this.#probes.get(address));
    this.#probes.delete(address);
    logger.log("info", CALLER, "activated", { address });
  }

  /** Tests a failed server with the gateway's own connections: a client would wait for a dead host. */
  #probeLater(address: string): void {
    const succeeded = (server: Socket): void => {
      server.destroy();
      this.#activate(address);
    };
    const failed = (): void => {
      if (this.#probes.get(address) === timer) this.#probeLater(address);
    };
    const delayMs = timerDelay(Math.max(this.#options.remotes.retryMs, PROBE_DELAY_MS_MIN));
    const timer = setTimeout(() => void this.#open(address).then(succeeded, failed), delayMs);
    this.#probes.set(address, timer.unref());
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
