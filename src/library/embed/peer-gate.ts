// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";

/** Members send this header with each request to another member. */
const SENDER = /^x-server-from: *([0-9a-f]+)\r?$/im;

interface Link {
  readonly sockets: readonly Socket[];
  from: bigint | undefined;
}

/** A proxy before a member's port that can partition it from others. */
export class PeerGate {
  readonly port: number;
  /** The port or the socket file of the member. */
  readonly #target: number | string;
  readonly #server: Server;
  readonly #links = new Set<Link>();
  #isShut = false;
  #stall: { readonly bytes: number; readonly reached: () => void } | undefined;
  readonly #refused = new Set<bigint>();

  private constructor(server: Server, port: number, target: number | string) {
    this.#server = server;
    this.port = port;
    this.#target = target;
    server.on("connection", (socket) => this.#take(socket));
  }

  /** Listens on its own port and forwards to the member on `target`. */
  static async open(target: number | string): Promise<PeerGate> {
    const server = createServer();
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    const address = server.address();
    if (address === null || typeof address === "string") throw new Error("no port");
    return new PeerGate(server, address.port, target);
  }

  /** Blocks all connections to the member. */
  shut(): void {
    this.#isShut = true;
    this.#endWhere(() => true);
  }

  /** Blocks connections from the member with this ID. */
  refuse(memberId: bigint): void {
    this.#refused.add(memberId);
    this.#endWhere(({ from }) => from === memberId);
  }

  /** Forwards only this many bytes per connection; resolves when one has reached the limit. */
  stallAfter(bytes: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#stall = { bytes, reached: resolve };
    return promise;
  }

  /** Takes back everything. */
  reopen(): void {
    this.#stall = undefined;
    this.#isShut = false;
    this.#refused.clear();
  }

  close(): void {
    this.shut();
    this.#server.close();
  }

  #take(socket: Socket): void {
    socket.on("error", () => {});
    if (this.#isShut) return void socket.destroy();
    const target = this.#target;
    const onward = typeof target === "string" ? connect(target) : connect(target, "127.0.0.1");
    const link: Link = { sockets: [socket, onward], from: undefined };
    this.#links.add(link);
    // Some requests have no sender, so a later one on the connection may name it.
    let bytes = 0;
    socket.on("data", (head) => {
      bytes += head.length;
      if (this.#stall !== undefined && bytes > this.#stall.bytes) {
        socket.unpipe();
        this.#stall.reached();
      }
      if (link.from !== undefined) return;
      const text = SENDER.exec(head.toString("latin1"))?.[1];
      if (text === undefined) return;
      link.from = BigInt(`0x${text}`);
      if (this.#refused.has(link.from)) for (const each of link.sockets) each.destroy();
    });
    onward.on("error", () => socket.destroy());
    socket.pipe(onward).pipe(socket);
    for (const [one, other] of [
      [socket, onward],
      [onward, socket],
    ] as const) {
      one.once("close", () => {
        other.destroy();
        this.#links.delete(link);
      });
    }
  }

  #endWhere(matches: (link: Link) => boolean): void {
    for (const link of this.#links) {
      if (matches(link)) for (const socket of link.sockets) socket.destroy();
    }
  }
}
