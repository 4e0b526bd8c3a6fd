// SPDX-License-Identifier: Apache-2.0

import { connect, type Socket } from "node:net";
import { encodeFrame, encodeUint32 } from "../../../api/http2/encode.ts";
import { type FrameSink, FrameSplitter } from "../../../api/http2/frame-splitter.ts";
import {
  clientPreface,
  FLAG_ACK,
  FLAG_END_HEADERS,
  FLAG_END_STREAM,
  FRAME_DATA,
  FRAME_GOAWAY,
  FRAME_HEADERS,
  FRAME_PING,
  FRAME_RST_STREAM,
  FRAME_SETTINGS,
  FRAME_WINDOW_UPDATE,
  uint32At,
} from "../../../api/http2/frames.ts";
import { HpackDecoder } from "../../../api/http2/hpack/hpack-decoder.ts";
import { type Field, literal } from "../../../api/http2/testing/hpack-twin.ts";

export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly id: number;
  readonly payload: Buffer;
}

export interface GoAway {
  readonly lastStreamId: number;
  readonly code: number;
  readonly text: string;
}

export { encodeFrame as frame, encodeUint32 as number } from "../../../api/http2/encode.ts";

export function setting(name: number, value: number): Buffer {
  const bytes = Buffer.alloc(6);
  bytes.writeUInt16BE(name);
  bytes.writeUInt32BE(value, 2);
  return bytes;
}

export function settings(...entries: Buffer[]): Buffer {
  return encodeFrame(FRAME_SETTINGS, 0, 0, Buffer.concat(entries));
}

export function requestFields(path: string, extra: readonly Field[] = []): Field[] {
  return [
    [":method", "POST"],
    [":scheme", "http"],
    [":path", path],
    [":authority", "test"],
    ["content-type", "application/grpc"],
    ["te", "trailers"],
    ...extra,
  ];
}

export function block(fields: readonly Field[]): Buffer {
  return Buffer.concat(fields.map(([name, value]) => literal(name, value)));
}

export function headers(id: number, fields: readonly Field[], flags = FLAG_END_HEADERS): Buffer {
  return encodeFrame(FRAME_HEADERS, flags, id, block(fields));
}

/** A gRPC message with its prefix. */
export function message(text: string | Uint8Array, flag = 0): Buffer {
  const body = Buffer.from(text);
  return Buffer.concat([Buffer.from([flag]), encodeUint32(body.length), body]);
}

export function data(id: number, payload: Uint8Array, flags = 0): Buffer {
  return encodeFrame(FRAME_DATA, flags, id, payload);
}

/** A whole unary request. */
export function request(id: number, path: string, text = "", extra: readonly Field[] = []): Buffer {
  return Buffer.concat([
    headers(id, requestFields(path, extra)),
    data(id, message(text), FLAG_END_STREAM),
  ]);
}

/** Sends HTTP/2 byte by byte, and records the received frames. */
export class RawClient implements FrameSink {
  readonly frames: Frame[] = [];
  /** Response fields per stream, in order: headers and trailers in one list. */
  readonly fields = new Map<number, Field[]>();
  closed = false;
  readonly socket: Socket;
  readonly #decoder = new HpackDecoder(1 << 20);
  readonly #waiting = new Set<() => void>();
  readonly #splitter = new FrameSplitter(this);

  constructor(port: number) {
    this.socket = connect({ host: "127.0.0.1", port, noDelay: true });
    this.socket.on("data", (chunk: Buffer) => this.#received(chunk));
    this.socket.on("error", () => {});
    this.socket.on("close", () => {
      this.closed = true;
      this.#wake();
    });
  }

  /** A client that has sent its preface and SETTINGS. */
  static greet(port: number, ...entries: Buffer[]): RawClient {
    const client = new RawClient(port);
    client.send(clientPreface, settings(...entries));
    return client;
  }

  send(...parts: Uint8Array[]): void {
    this.socket.write(Buffer.concat(parts));
  }

  /** Resolves when `found` returns something; rejects if the connection closes before. */
  async until<T>(found: () => T | undefined): Promise<T> {
    for (;;) {
      const result = found();
      if (result !== undefined) return result;
      if (this.closed) throw new Error(`closed after ${JSON.stringify(this.frames)}`);
      await new Promise<void>((resolve) => this.#waiting.add(resolve));
    }
  }

  async untilClosed(): Promise<void> {
    while (!this.closed) await new Promise<void>((resolve) => this.#waiting.add(resolve));
  }

  of(type: number, id?: number): Frame[] {
    return this.frames.filter((each) => each.type === type && (id === undefined || each.id === id));
  }

  /** The code of the RST_STREAM for a stream. */
  reset(id: number): Promise<number> {
    return this.until(() => {
      const [found] = this.of(FRAME_RST_STREAM, id);
      return found === undefined ? undefined : uint32At(found.payload, 0);
    });
  }

  goAway(): Promise<GoAway> {
    return this.until(() => {
      const [found] = this.of(FRAME_GOAWAY);
      if (found === undefined) return undefined;
      const { payload } = found;
      return {
        lastStreamId: uint32At(payload, 0),
        code: uint32At(payload, 4),
        text: payload.toString("latin1", 8),
      };
    });
  }

  /** The headers and trailers of a stream's response, once it has ended. */
  response(id: number): Promise<Record<string, string>> {
    return this.until(() => {
      const ended = this.of(FRAME_HEADERS, id).some((each) => (each.flags & FLAG_END_STREAM) !== 0);
      return ended ? Object.fromEntries(this.fields.get(id) ?? []) : undefined;
    });
  }

  /** The data received on a stream so far. */
  body(id: number): Buffer {
    return Buffer.concat(this.of(FRAME_DATA, id).map((each) => each.payload));
  }

  /** Resolves when everything sent before was handled: when a ping is answered. */
  async handled(): Promise<void> {
    const before = this.of(FRAME_PING).length;
    this.send(encodeFrame(FRAME_PING, 0, 0, Buffer.alloc(8)));
    await this.until(() => {
      const pongs = this.of(FRAME_PING).slice(before);
      return pongs.find((each) => (each.flags & FLAG_ACK) !== 0);
    });
  }

  widen(id: number, bytes: number): void {
    this.send(encodeFrame(FRAME_WINDOW_UPDATE, 0, id, encodeUint32(bytes)));
  }

  #received(chunk: Buffer): void {
    this.#splitter.push(chunk, 0);
    this.#wake();
  }

  /** Keeps a frame, whose bytes are reused. */
  frame(type: number, flags: number, id: number, bytes: Buffer, start: number, end: number): true {
    const found = { type, flags, id, payload: Buffer.from(bytes.subarray(start, end)) };
    this.frames.push(found);
    if (type === FRAME_HEADERS) this.#decode(found);
    return true;
  }

  oversized(length: number): void {
    throw new Error(`the server sent a frame of ${length} bytes`);
  }

  #decode({ id, payload }: Frame): void {
    const known = this.fields.get(id) ?? [];
    for (const entry of this.#decoder.decode(payload, 0, payload.length)) {
      known.push([entry.name, entry.value]);
    }
    this.fields.set(id, known);
  }

  #wake(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const wake of waiting) wake();
  }
}
