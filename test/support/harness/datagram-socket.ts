// SPDX-License-Identifier: Apache-2.0

import ffi from "node:ffi";
import { setTimeout as delay } from "node:timers/promises";

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOL_SOCKET = 1;
const SO_PASSCRED = 16;
const MSG_DONTWAIT = 0x40;
const WAIT_MS_MAX = 60_000;
const LOOK_GAP_MS = 10;
const TEXT_BYTES_MAX = 4096;
/** `struct cmsghdr`, then `struct ucred`: process, user, group. */
const CREDENTIAL_BYTES = 32;

const { functions: c } = ffi.dlopen(null, {
  socket: { arguments: ["int32", "int32", "int32"], return: "int32" },
  bind: { arguments: ["int32", "buffer", "uint32"], return: "int32" },
  setsockopt: { arguments: ["int32", "int32", "int32", "buffer", "uint32"], return: "int32" },
  recvmsg: { arguments: ["int32", "buffer", "int32"], return: "int64" },
  close: { arguments: ["int32"], return: "int32" },
});

export interface Datagram {
  readonly text: string;
  /** The sending process, as reported by the kernel. */
  readonly pid: number;
}

/** Listens in place of systemd. A path that starts with `@` means an abstract socket. */
export class DatagramSocket {
  readonly #socket = c.socket(AF_UNIX, SOCK_DGRAM, 0);
  #isClosed = false;

  constructor(path: string) {
    const name = Buffer.from(path);
    if (path.startsWith("@")) name[0] = 0;
    const address = Buffer.concat([Buffer.from(Uint16Array.of(AF_UNIX).buffer), name]);
    if (c.bind(this.#socket, address, address.length) !== 0) throw new Error(`cannot bind ${path}`);
    c.setsockopt(this.#socket, SOL_SOCKET, SO_PASSCRED, Buffer.from(Int32Array.of(1).buffer), 4);
  }

  /** Returns the next datagram; waits for it until the socket is closed. */
  async received(): Promise<Datagram> {
    for (const untilMs = Date.now() + WAIT_MS_MAX; Date.now() < untilMs; await delay(LOOK_GAP_MS)) {
      // The file descriptor of a closed socket may have been reused.
      if (this.#isClosed) break;
      const datagram = this.#take();
      if (datagram !== undefined) return datagram;
    }
    throw new Error("no datagram has come");
  }

  #take(): Datagram | undefined {
    const text = Buffer.alloc(TEXT_BYTES_MAX);
    const credentials = Buffer.alloc(CREDENTIAL_BYTES);
    const vector = Buffer.from(
      BigUint64Array.of(ffi.getRawPointer(text), BigInt(text.length)).buffer,
    );
    // struct msghdr: no address, one buffer of text, credentials, flags.
    const header = BigUint64Array.of(
      0n,
      0n,
      ffi.getRawPointer(vector),
      1n,
      ffi.getRawPointer(credentials),
      BigInt(credentials.length),
      0n,
    );
    const length = c.recvmsg(this.#socket, Buffer.from(header.buffer), MSG_DONTWAIT);
    if (length < 0n) return undefined;
    return { text: text.toString("utf8", 0, Number(length)), pid: credentials.readInt32LE(16) };
  }

  close(): void {
    this.#isClosed = true;
    c.close(this.#socket);
  }
}
