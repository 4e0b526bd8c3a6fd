// SPDX-License-Identifier: Apache-2.0

import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";

const NEW_SOCKETS = "net.client.socket";
/** One for all captures: a dial that starts within another one belongs only to the inner one. */
const scope = new AsyncLocalStorage<object>();
const captures = new Set<object>();

/**
 * Runs `work`, and reports the client sockets that it opens, also asynchronously, until the
 * returned function is called.
 */
export function captureSockets(work: () => void, onSocket: (socket: Socket) => void): () => void {
  const listener = (message: unknown): void => {
    if (scope.getStore() === listener) onSocket((message as { socket: Socket }).socket);
  };
  subscribe(NEW_SOCKETS, listener);
  captures.add(listener);
  scope.run(listener, work);
  return () => {
    unsubscribe(NEW_SOCKETS, listener);
    captures.delete(listener);
    // Before Node 24, an enabled storage slows down every promise of the process.
    if (captures.size === 0) scope.disable();
  };
}
