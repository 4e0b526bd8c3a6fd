// SPDX-License-Identifier: Apache-2.0

import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";

const NEW_SOCKETS = "net.client.socket";

/**
 * Runs `work`, and reports the client sockets that it opens, also asynchronously, until the
 * returned function is called.
 */
export function captureSockets(work: () => void, onSocket: (socket: Socket) => void): () => void {
  const scope = new AsyncLocalStorage<true>();
  const listener = (message: unknown): void => {
    if (scope.getStore() === true) onSocket((message as { socket: Socket }).socket);
  };
  subscribe(NEW_SOCKETS, listener);
  scope.run(true, work);
  return () => {
    unsubscribe(NEW_SOCKETS, listener);
    scope.disable();
  };
}
