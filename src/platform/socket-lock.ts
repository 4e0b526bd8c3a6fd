// SPDX-License-Identifier: Apache-2.0
//
// The lock of earlier releases is a listening Unix socket in the member's directory. This finds such a
// member while it runs, so that a later release does not start beside it.

import fs from "node:fs";
import net from "node:net";
import { errorCode } from "../base/system-error.ts";

const NAME_PATTERN = /^lock\.[0-9a-f]{16}\.sock$/;

/** The kernel accepts the connection even if the listening process hangs. */
function isAlive(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = net.connect({ path });
    const settle = (result: boolean) => {
      socket.destroy();
      resolve(result);
    };
    socket.on("connect", () => settle(true));
    // EAGAIN: more connections wait than it takes. Without sockets at all nothing can be said.
    socket.on("error", (error) => settle(errorCode(error) === "EAGAIN"));
  });
}

function socketsIn(directory: string): string[] {
  return fs.readdirSync(directory).filter((name) => NAME_PATTERN.test(name));
}

/** Removes what killed members left behind. */
export function removeSockets(directory: string): void {
  for (const name of socketsIn(directory)) fs.rmSync(`${directory}/${name}`, { force: true });
}

/** The holder, if a member of that version runs in the directory. */
export async function findSocketHolder(directory: string): Promise<string | undefined> {
  const names = socketsIn(directory);
  if (names.length === 0) return undefined;
  // The path of a socket may have 107 bytes; a descriptor of its directory makes it short.
  const descriptor = process.platform === "linux" ? fs.openSync(directory, "r") : undefined;
  const base = descriptor === undefined ? directory : `/proc/self/fd/${descriptor}`;
  try {
    for (const name of names) {
      if (await isAlive(`${base}/${name}`)) return "a member of an earlier release";
    }
    return undefined;
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
  }
}
