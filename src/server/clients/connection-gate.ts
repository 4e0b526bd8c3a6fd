// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import type { ConnectionLimit } from "./connection-limit.ts";
import { type EarlyResponder, respondEarly } from "./early-response.ts";

/** Connections that may wait for the member to be ready; a further one is closed. */
const WAITING_SOCKETS_MAX = 1024;
/**
 * How long they wait; then they are closed. Nothing is read from them meanwhile, so a client that
 * has gone is not noticed sooner.
 */
const WAITING_MS_MAX = 120_000;

/**
 * Holds connections that come before the member can serve them, as etcd's port takes connections
 * while it starts, and hands them on when it is open.
 */
export class ConnectionGate {
  /** Each with the function that stops looking at its first bytes, once that has begun. */
  #waiting = new Map<Socket, (() => void) | undefined>();
  #responder: EarlyResponder | undefined;
  #accept: ((socket: Socket) => void) | undefined;
  readonly #limit: ConnectionLimit | undefined;
  #open = 0;
  #isFull = false;

  constructor(limit?: ConnectionLimit) {
    this.#limit = limit;
  }

  /** Counts a connection until it is closed; false when it is one too many, and closed immediately. */
  admits(socket: Socket): boolean {
    return this.#limit === undefined || this.#count(socket, this.#limit);
  }

  /** Takes a connection that was admitted, and secured where its port demands that. */
  accept(socket: Socket): void {
    if (this.#accept !== undefined) {
      pass(socket, this.#accept);
      return;
    }
    if (this.#waiting.size >= WAITING_SOCKETS_MAX) {
      socket.destroy();
      return;
    }
    this.#waiting.set(socket, undefined);
    const timer = setTimeout(() => {
      if (this.#waiting.has(socket)) socket.destroy();
    }, WAITING_MS_MAX);
    timer.unref();
    socket.once("close", () => {
      clearTimeout(timer);
      this.#waiting.delete(socket);
    });
    // Without a listener a broken connection would end the process.
    socket.on("error", () => socket.destroy());
    if (this.#responder !== undefined) this.#inspect(socket);
  }

  /** Until the gate opens, responds to the requests that `responder` knows. */
  respondEarly(responder: EarlyResponder): void {
    this.#responder = responder;
    for (const [socket, stop] of this.#waiting) if (stop === undefined) this.#inspect(socket);
  }

  #inspect(socket: Socket): void {
    const responder: EarlyResponder = (target) => this.#responder?.(target);
    const stop = respondEarly(socket, responder, () => this.#waiting.delete(socket));
    this.#waiting.set(socket, stop);
  }

  #count(socket: Socket, limit: ConnectionLimit): boolean {
    if (this.#open >= limit.connectionsMax) {
      if (!this.#isFull) limit.full();
      this.#isFull = true;
      socket.destroy();
      return false;
    }
    this.#open++;
    socket.once("close", () => {
      this.#open--;
      // Logged again only after the count has fallen well below the limit.
      if (this.#open < limit.connectionsMax / 2) this.#isFull = false;
    });
    return true;
  }

  open(accept: (socket: Socket) => void): void {
    this.#accept = accept;
    const waiting = this.#waiting;
    this.#waiting = new Map();
    for (const [socket, stop] of waiting) {
      stop?.();
      // Its end was read along with the first bytes, and the new owner would wait for it.
      if (socket.readableEnded) socket.destroy();
      else pass(socket, accept);
    }
  }
}

/** Who has looked at the first bytes has paused the connection. */
function pass(socket: Socket, accept: (socket: Socket) => void): void {
  accept(socket);
  if (socket.isPaused()) socket.resume();
}
