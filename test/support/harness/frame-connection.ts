// SPDX-License-Identifier: Apache-2.0

import { connect, type Socket } from "node:net";
import {
  encodeField,
  encodeFrame,
  encodeSettings,
  encodeWindowUpdate,
} from "../../../src/api/http2/encode.ts";
import { FrameSplitter } from "../../../src/api/http2/frame-splitter.ts";
import {
  clientPreface,
  FLAG_ACK,
  FRAME_DATA,
  FRAME_GOAWAY,
  FRAME_HEADERS,
  FRAME_PING,
  FRAME_RST_STREAM,
  FRAME_SETTINGS,
  FRAME_WINDOW_UPDATE,
  SETTING_ENABLE_PUSH,
  SETTING_INITIAL_WINDOW_SIZE,
  WINDOW_BYTES_DEFAULT,
} from "../../../src/api/http2/frames.ts";

const noPayload = Buffer.alloc(0);
export const POST_OVER_HTTP = Buffer.of(0x83, 0x86);

/** The header block of a gRPC request. */
export function requestHeaders(path: string, authority: string): Buffer {
  return Buffer.concat([POST_OVER_HTTP, ...requestFields(path, authority)]);
}

/** The literal fields that follow `POST_OVER_HTTP`. */
export function requestFields(path: string, authority: string): Buffer[] {
  return [
    encodeField(":path", path),
    encodeField(":authority", authority),
    encodeField("content-type", "application/grpc"),
    encodeField("te", "trailers"),
  ];
}

/** Flow-control windows for the server's data; the connection's is refilled when half is used. */
export interface Windows {
  readonly connection: number;
  readonly stream: number;
}

export interface FrameListener {
  /** DATA, HEADERS, SETTINGS and WINDOW_UPDATE; the payload is valid only during the call. */
  frame(type: number, flags: number, stream: number, payload: Buffer): void;
  /** Called after the frames of one read. */
  wasRead(): void;
  /** The server closed the connection. */
  closed(): void;
  failed(error: Error): void;
}

/**
 * An HTTP/2 connection to a server on 127.0.0.1 for load: splits frames, manages the connection's
 * windows, and acknowledges settings and pings. The listener interprets the frames.
 */
export class FrameConnection {
  /** Bytes of DATA that the server still accepts on this connection. */
  sendWindow = WINDOW_BYTES_DEFAULT;
  readonly authority: string;
  readonly #socket: Socket;
  readonly #window: number;
  #received = 0;
  #isClosed = false;

  private constructor(socket: Socket, port: number, window: number) {
    this.#socket = socket;
    this.#window = window;
    this.authority = `127.0.0.1:${port}`;
    socket.setNoDelay(true);
  }

  /** The caller must set the listener in the same turn in which this resolves. */
  static open(port: number, windows: Windows): Promise<FrameConnection> {
    return new Promise((resolve, reject) => {
      const socket = connect(port, "127.0.0.1");
      socket.once("error", reject);
      socket.once("connect", () => {
        socket.off("error", reject);
        const settings = encodeSettings(
          [SETTING_ENABLE_PUSH, 0],
          [SETTING_INITIAL_WINDOW_SIZE, windows.stream],
        );
        const more = encodeWindowUpdate(0, windows.connection - WINDOW_BYTES_DEFAULT);
        socket.write(Buffer.concat([clientPreface, settings, more]));
        resolve(new FrameConnection(socket, port, windows.connection));
      });
    });
  }

  listen(listener: FrameListener): void {
    const splitter = new FrameSplitter({
      frame: (type, flags, stream, bytes, start, end) => {
        this.#onFrame(type, flags, stream, bytes.subarray(start, end), listener);
        return true;
      },
      oversized: (length) => listener.failed(new Error(`a frame of ${length} bytes`)),
    });
    this.#socket.on("data", (bytes) => {
      // Without an encoding, a socket only emits buffers.
      if (typeof bytes === "string") return;
      splitter.push(bytes, 0);
      listener.wasRead();
    });
    this.#socket.on("error", (error) => listener.failed(error));
    this.#socket.on("close", () => {
      if (!this.#isClosed) listener.closed();
    });
  }

  send(frames: readonly Buffer[]): void {
    if (frames.length > 0) this.#socket.write(Buffer.concat(frames));
  }

  close(): void {
    this.#isClosed = true;
    this.#socket.destroy();
  }

  #onFrame(
    type: number,
    flags: number,
    stream: number,
    payload: Buffer,
    listener: FrameListener,
  ): void {
    switch (type) {
      case FRAME_DATA:
        this.#grant(payload.length);
        break;
      case FRAME_HEADERS:
        break;
      case FRAME_SETTINGS:
        if ((flags & FLAG_ACK) !== 0) return;
        this.#acknowledge(type, noPayload);
        break;
      case FRAME_PING:
        if ((flags & FLAG_ACK) === 0) this.#acknowledge(type, payload);
        return;
      case FRAME_WINDOW_UPDATE:
        if (stream === 0) this.sendWindow += payload.readUInt32BE(0);
        break;
      case FRAME_RST_STREAM:
      case FRAME_GOAWAY:
        return listener.failed(new Error(`the server broke off: ${payload.toString("hex")}`));
      default:
        return;
    }
    listener.frame(type, flags, stream, payload);
  }

  #acknowledge(type: number, payload: Uint8Array): void {
    this.#socket.write(encodeFrame(type, FLAG_ACK, 0, payload));
  }

  #grant(bytes: number): void {
    this.#received += bytes;
    if (this.#received < this.#window / 2) return;
    this.#socket.write(encodeWindowUpdate(0, this.#received));
    this.#received = 0;
  }
}
