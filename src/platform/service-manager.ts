// SPDX-License-Identifier: Apache-2.0

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { systemErrorText } from "../base/system-error.ts";
import { foreignFunctions } from "./c-library.ts";

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOCK_CLOEXEC = 0o2000000;
const MSG_NOSIGNAL = 0x4000;
/** Room for a path in `struct sockaddr_un`, with its terminating zero. */
const PATH_BYTES_MAX = 107;

const functions = {
  socket: { arguments: ["int32", "int32", "int32"], return: "int32" },
  sendto: {
    arguments: ["int32", "buffer", "uint64", "int32", "buffer", "uint32"],
    return: "int64",
  },
  close: { arguments: ["int32"], return: "int32" },
} as const;

/** Time limit for systemd's own program to pass on a message. */
const HELPER_MS_MAX = 10_000;

export type ServiceState = "READY=1" | "STOPPING=1";

/**
 * Notifies systemd of the service's state if `NOTIFY_SOCKET` names a socket; does nothing
 * otherwise. By default systemd accepts messages only from the service's main process, so this
 * process sends them itself if Node supports it. Otherwise it runs `systemd-notify`, which needs
 * `NotifyAccess=all`. Rejects with the cause if both fail.
 */
export async function notifyServiceManager(
  state: ServiceState,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<void> {
  const path = environment["NOTIFY_SOCKET"] ?? "";
  if (path === "" || sendDatagram(path, state)) return;
  const options = { env: { ...environment }, timeout: HELPER_MS_MAX };
  try {
    await promisify(execFile)("systemd-notify", [state], options);
  } catch (error) {
    const text = `cannot send to ${path}, and systemd-notify failed too: ${systemErrorText(error).trim()}`;
    throw new Error(text, { cause: error });
  }
}

// Node has no datagrams over unix sockets. The C library has them.

/**
 * Sends `text` to the socket at `path`; a leading `@` means an abstract one. Returns whether it was
 * accepted: also false if this Node cannot call the C library.
 */
function sendDatagram(path: string, text: string): boolean {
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
