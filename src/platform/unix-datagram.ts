// SPDX-License-Identifier: Apache-2.0
//
// Node has no datagrams over unix sockets. The C library has them.

import { foreignFunctions } from "./c-library.ts";

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOCK_CLOEXEC = 0o2000000;
const MSG_NOSIGNAL = 0x4000;
/** Room for a path in `struct sockaddr_un`, with its terminating zero. */
const PATH_BYTES_MAX = 107;

/**
 * Sends `text` to the socket at `path`; a leading `@` means an abstract one. Returns whether it was
 * accepted: also false if this Node cannot call the C library.
 */
export function sendDatagram(path: string, text: string): boolean {
  const name = Buffer.from(path, "utf8");
  if (name.length === 0 || name.length > PATH_BYTES_MAX) return false;
  const c = foreignFunctions()?.dlopen(null, functions).functions;
  if (c === undefined) return false;
  const isAbstract = path.startsWith("@");
  if (isAbstract) name[0] = 0;
  const address = Buffer.concat([Buffer.from(Uint16Array.of(AF_UNIX).buffer), name]);
  const message = Buffer.from(text, "utf8");
  const socket = c.socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return false;
  try {
    const length = BigInt(message.length);
    return c.sendto(socket, message, length, MSG_NOSIGNAL, address, address.length) === length;
  } finally {
    c.close(socket);
  }
}

const functions = {
  socket: { arguments: ["int32", "int32", "int32"], return: "int32" },
  sendto: {
    arguments: ["int32", "buffer", "uint64", "int32", "buffer", "uint32"],
    return: "int64",
  },
  close: { arguments: ["int32"], return: "int32" },
} as const;
