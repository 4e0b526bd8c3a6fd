// SPDX-License-Identifier: Apache-2.0

import { encodeFrame, encodeWindowUpdate } from "../../../src/api/http2/encode.ts";
import {
  FLAG_END_HEADERS,
  FLAG_END_STREAM,
  FRAME_DATA,
  FRAME_HEADERS,
  FRAME_SETTINGS,
  FRAME_WINDOW_UPDATE,
  MESSAGE_PREFIX_BYTES,
  SETTING_INITIAL_WINDOW_SIZE,
  WINDOW_BYTES_DEFAULT,
} from "../../../src/api/http2/frames.ts";
import { FrameConnection, requestHeaders } from "./frame-connection.ts";

/** The server's window on the connection and on each stream; refilled when half is used. */
const windowBytes = 64 * 1024 * 1024;

/** Receives each message of a stream: `bytes` from `start` to `end`, valid only during the call. */
export type MessageSink = (bytes: Buffer, start: number, end: number) => void;

/** A bidirectional gRPC stream. */
export interface BenchStream {
  /** Sends a message with its prefix; queues it if the server's window is exhausted. */
  send(message: Uint8Array): void;
}

interface StreamState {
  readonly sink: MessageSink;
  readonly waiting: Uint8Array[];
  sendWindow: number;
  received: number;
  /** The start of an incomplete message. */
  rest: Buffer;
}

/** One HTTP/2 connection with long-lived gRPC streams; reads messages without decoding them. */
export class StreamConnection {
  readonly #connection: FrameConnection;
  readonly #failed: (error: Error) => void;
  readonly #streams = new Map<number, StreamState>();
  #nextStream = 1;
  #streamWindow = WINDOW_BYTES_DEFAULT;
  #isFlushing = false;

  private constructor(connection: FrameConnection, failed: (error: Error) => void) {
    this.#connection = connection;
    this.#failed = failed;
    connection.listen({
      frame: (type, flags, stream, payload) => this.#onFrame(type, flags, stream, payload),
      wasRead: () => {},
      closed: () => failed(new Error("the server closed a connection")),
      failed,
    });
  }

  static async open(port: number, failed: (error: Error) => void): Promise<StreamConnection> {
    const windows = { connection: windowBytes, stream: windowBytes };
    return new StreamConnection(await FrameConnection.open(port, windows), failed);
  }

  stream(path: string, sink: MessageSink): BenchStream {
    const id = this.#nextStream;
    this.#nextStream += 2;
    const state: StreamState = {
      sink,
      waiting: [],
      sendWindow: this.#streamWindow,
      received: 0,
      rest: Buffer.alloc(0),
    };
    this.#streams.set(id, state);
    const headers = requestHeaders(path, this.#connection.authority);
    this.#connection.send([encodeFrame(FRAME_HEADERS, FLAG_END_HEADERS, id, headers)]);
    return {
      send: (message) => {
        state.waiting.push(message);
        this.#flushSoon();
      },
    };
  }

  close(): void {
    this.#connection.close();
  }

  /** Messages of one turn are sent in one write, to keep this client cheap. */
  #flushSoon(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    queueMicrotask(() => {
      this.#isFlushing = false;
      for (const [id, state] of this.#streams) this.#flush(id, state);
    });
  }

  #flush(id: number, state: StreamState): void {
    const frames: Buffer[] = [];
    for (let next = state.waiting[0]; next !== undefined; next = state.waiting[0]) {
      if (next.length > Math.min(state.sendWindow, this.#connection.sendWindow)) break;
      state.waiting.shift();
      state.sendWindow -= next.length;
      this.#connection.sendWindow -= next.length;
      frames.push(encodeFrame(FRAME_DATA, 0, id, next));
    }
    this.#connection.send(frames);
  }

  #onFrame(type: number, flags: number, id: number, payload: Buffer): void {
    if (type === FRAME_DATA) this.#onMessages(id, payload);
    else if (type === FRAME_SETTINGS) this.#onSettings(payload);
    else if (type === FRAME_WINDOW_UPDATE) this.#onWindow(id, payload.readUInt32BE(0));
    else if ((flags & FLAG_END_STREAM) !== 0) this.#failed(new Error("the server ended a stream"));
  }

  #onSettings(payload: Buffer): void {
    for (let at = 0; at + 6 <= payload.length; at += 6) {
      if (payload.readUInt16BE(at) !== SETTING_INITIAL_WINDOW_SIZE) continue;
      const grown = payload.readUInt32BE(at + 2) - this.#streamWindow;
      this.#streamWindow += grown;
      for (const state of this.#streams.values()) state.sendWindow += grown;
    }
  }

  #onWindow(id: number, bytes: number): void {
    const state = this.#streams.get(id);
    if (state !== undefined) state.sendWindow += bytes;
    this.#flushSoon();
  }

  #onMessages(id: number, data: Buffer): void {
    const state = this.#streams.get(id);
    if (state === undefined) return;
    this.#grant(id, state, data.length);
    const input = state.rest.length === 0 ? data : Buffer.concat([state.rest, data]);
    let at = 0;
    while (input.length - at >= MESSAGE_PREFIX_BYTES) {
      const start = at + MESSAGE_PREFIX_BYTES;
      const end = start + input.readUInt32BE(at + 1);
      if (end > input.length) break;
      state.sink(input, start, end);
      at = end;
    }
    state.rest = input.subarray(at);
  }

  #grant(id: number, state: StreamState, bytes: number): void {
    state.received += bytes;
    if (state.received < windowBytes / 2) return;
    this.#connection.send([encodeWindowUpdate(id, state.received)]);
    state.received = 0;
  }
}
