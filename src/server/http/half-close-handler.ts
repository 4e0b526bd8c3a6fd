// SPDX-License-Identifier: Apache-2.0

import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";

/**
 * What becomes of requests whose client closes its sending side, as `printf 'GET /health …' | nc` does
 * at once. As in etcd, calls of the API end, since the client has most likely left, and all else is
 * answered.
 */
export class HalfCloseHandler {
  /** The requests that each connection waits for. */
  readonly #open = new WeakMap<Socket, Map<ServerResponse, IncomingMessage>>();

  watch(server: Server): void {
    // Otherwise Node closes the connection without an answer.
    Reflect.set(server, "httpAllowHalfOpen", true);
    server.on("connection", (socket: Socket) => {
      const open = new Map<ServerResponse, IncomingMessage>();
      this.#open.set(socket, open);
      socket.once("end", () => {
        for (const [response, { method }] of open) {
          if (method === "POST") response.destroy();
          else response.shouldKeepAlive = false;
        }
      });
    });
  }

  /** A request has arrived. */
  expect(request: IncomingMessage, response: ServerResponse): void {
    const open = this.#open.get(request.socket);
    open?.set(response, request);
    response.once("close", () => open?.delete(response));
  }
}
