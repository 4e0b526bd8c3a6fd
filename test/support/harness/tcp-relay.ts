// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";

/** A TCP proxy in front of an endpoint, which can fail the way networks do. */
export class TcpRelay implements Disposable {
  /** Connections accepted so far. */
  accepted = 0;
  /** Delays the chunks that arrive from now on, in each direction. Their order is kept. */
  delayMs = 0;
  delayedBytes = 0;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  /** Sockets whose bytes are dropped for good. */
  readonly #lost = new WeakSet<Socket>();
  #isBlackHole = false;
  #onRequest: ((bytes: number, requests: Socket, responses: Socket) => void) | undefined;

  private constructor(targets: readonly string[]) {
    this.#server = createServer((client) => {
      const target = targets[this.accepted++ % targets.length] ?? "";
      const [, host = "", port] = /([^/]*):(\d+)$/.exec(target) ?? [];
      this.#track(client);
      if (this.#isBlackHole) return void client.resume();
      const server = connect(Number(port), host);
      this.#track(server);
      client.on("data", ({ length }) => this.#onRequest?.(length, client, server));
      this.#forward(client, server);
      this.#forward(server, client);
    });
  }

  /** @param targets `host:port`, or URLs with them; connections go to each in turn */
  static async open(...targets: readonly string[]): Promise<TcpRelay> {
    const relay = new TcpRelay(targets);
    await once(relay.#server.listen(0, "127.0.0.1"), "listening");
    return relay;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get endpoint(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Drops all bytes and closes nothing, like a host that has lost power. */
  blackHole(): void {
    this.#isBlackHole = true;
    for (const socket of this.#sockets) this.#lost.add(socket);
  }

  /** Resolves once clients have sent this many bytes; from then on, drops one direction. */
  dropAfter(bytes: number, direction: "requests" | "responses"): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    let sent = 0;
    this.#onRequest = (length, requests, responses) => {
      sent += length;
      if (sent <= bytes) return;
      this.#lost.add(direction === "requests" ? requests : responses);
      resolve();
    };
    return promise;
  }

  /** New connections work again; the black-holed ones stay silent. */
  heal(): void {
    this.#isBlackHole = false;
  }

  /** Closes all connections, like a member that restarts. */
  reset(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  [Symbol.dispose](): void {
    this.reset();
    this.#server.close();
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.setNoDelay();
    socket.on("error", () => {});
    socket.on("close", () => this.#sockets.delete(socket));
  }

  #forward(from: Socket, to: Socket): void {
    let sent: Promise<unknown> = Promise.resolve();
    const enqueue = (send: () => unknown): void => {
      if (this.#lost.has(from)) return;
      sent = Promise.all([sent, this.delayMs > 0 && delay(this.delayMs)]).then(send);
    };
    from.on("data", (bytes) => {
      if (this.delayMs > 0) this.delayedBytes += bytes.length;
      enqueue(() => to.write(bytes));
    });
    from.on("close", () => enqueue(() => to.end()));
  }
}
