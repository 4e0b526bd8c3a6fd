// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";

/**
 * Equivalent to `socket.on("data", receive)` on a socket without other listeners for data. While it is
 * flowing, input bypasses its `Readable`, which schedules a further callback for each chunk. An
 * accepted socket has no `onread` option.
 */
export function receiveInput(socket: Socket, receive: (chunk: Buffer) => void): void {
  const push = socket.push.bind(socket);
  socket.push = (chunk: Buffer | null, encoding) => {
    const isNext = socket.readableFlowing === true && socket.readableLength === 0;
    if (chunk === null || !isNext) return push(chunk, encoding);
    receive(chunk);
    return true;
  };
  socket.on("data", receive);
}
