// SPDX-License-Identifier: Apache-2.0

import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { bytesIn } from "../../base/bytes.ts";
import { frameHead, linkHeartbeats, type StreamKind } from "./frames.ts";
import { acceptsRenewals } from "./headers.ts";
import type { StreamLog } from "./stream-log.ts";

/** Maximum size of data that waits for a slow peer; more is dropped, and raft sends it again. */
export const STREAM_BYTES_MAX = 64 * 1024 * 1024;

const LINE_END = Buffer.from("\r\n");
/** Up to this size a copy costs less than a further piece to write. */
const COPIED_BYTES_MAX = 16 * 1024;
/** The size of a chunk in hexadecimal digits, and two ends of lines. */
const CHUNK_MORE_BYTES = 12;

/**
 * Sends messages to a peer that has dialled for them, as the body of an endless response. It writes
 * HTTP chunks directly to the socket: Node's response would send them only after the event-loop iteration, in which
 * the log may be waiting for the disk.
 */
export class OutgoingStream {
  readonly #kind: StreamKind;
  readonly #log: StreamLog;
  #response: ServerResponse | undefined;
  #socket: Socket | undefined;

  constructor(kind: StreamKind, log: StreamLog) {
    this.#log = log;
    this.#kind = kind;
  }

  /** Takes over the response to a peer's request, whose header was sent; an older stream ends. */
  attach(response: ServerResponse): void {
    this.close("closed");
    const { socket } = response;
    if (socket === null || socket.destroyed) return;
    this.#response = response;
    this.#socket = socket;
    this.#log("established");
    response.once("close", () => {
      if (this.#response === response) this.close("closed");
    });
  }

  get isAttached(): boolean {
    return this.#socket !== undefined;
  }

  /** Whether there is a connected peer that accepts batches of renewals. */
  get acceptsRenewals(): boolean {
    return this.#response !== undefined && acceptsRenewals(this.#response.req.headers);
  }

  /**
   * Whether the message was accepted: there is a connected peer, and it is not too slow, or the
   * caller has another limit. Its pieces must not change afterwards.
   */
  send(message: readonly Uint8Array[], isUnlimited = false): boolean {
    const socket = this.#socket;
    if (socket === undefined) return false;
    if (socket.writableLength > STREAM_BYTES_MAX && !isUnlimited) return false;
    this.#write(socket, [frameHead(this.#kind, bytesIn(message)), ...message]);
    return true;
  }

  heartbeat(): void {
    const socket = this.#socket;
    if (socket !== undefined && socket.writableLength === 0) {
      this.#write(socket, [linkHeartbeats[this.#kind]]);
    }
  }

  /** Sends several messages in one write. */
  cork(): void {
    this.#socket?.cork();
  }

  uncork(): void {
    this.#socket?.uncork();
  }

  close(event: "closed" | "stopped"): void {
    if (this.#response !== undefined) this.#log(event);
    this.#response?.destroy();
    this.#response = undefined;
    this.#socket = undefined;
  }

  #write(socket: Socket, parts: readonly Uint8Array[]): void {
    const bytes = bytesIn(parts);
    const size = `${bytes.toString(16)}\r\n`;
    if (bytes <= COPIED_BYTES_MAX) {
      const chunk = Buffer.allocUnsafe(bytes + CHUNK_MORE_BYTES);
      let end = chunk.write(size, "latin1");
      for (const part of [...parts, LINE_END]) {
        chunk.set(part, end);
        end += part.length;
      }
      socket.write(chunk.subarray(0, end));
      return;
    }
    socket.cork();
    socket.write(size, "latin1");
    for (const part of parts) socket.write(part);
    socket.write(LINE_END);
    socket.uncork();
  }
}
