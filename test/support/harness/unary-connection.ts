// SPDX-License-Identifier: Apache-2.0

import { encodeFrame } from "../../../src/api/http2/encode.ts";
import {
  FLAG_END_HEADERS,
  FLAG_END_STREAM,
  FRAME_DATA,
  FRAME_HEADERS,
  WINDOW_BYTES_MAX,
} from "../../../src/api/http2/frames.ts";
import { FrameConnection, requestHeaders } from "./frame-connection.ts";

const windows = { connection: 16 * 1024 * 1024, stream: WINDOW_BYTES_MAX };

export interface UnaryCall {
  readonly path: string;
  /** The gRPC message with its prefix. */
  readonly message: Uint8Array;
}

/** Supplies a connection with calls and learns about their results. */
export interface CallSource<Call extends UnaryCall> {
  /** The next call, or undefined if there is none now. */
  next(): Call | undefined;
  /** A call has ended. An error has no message, so `answerBytes` is 0 then. */
  ended(call: Call, micros: number, answerBytes: number): void;
  failed(error: Error): void;
}

interface CallInFlight<Call> {
  readonly call: Call;
  readonly startedAt: number;
  answerBytes: number;
}

/** One HTTP/2 connection that keeps up to a fixed number of unary gRPC calls in flight. */
export class UnaryConnection<Call extends UnaryCall> {
  readonly #connection: FrameConnection;
  readonly #source: CallSource<Call>;
  readonly #inFlightMax: number;
  readonly #headers = new Map<string, Buffer>();
  readonly #calls = new Map<number, CallInFlight<Call>>();
  #nextStream = 1;
  #waiting: Call | undefined;

  private constructor(connection: FrameConnection, inFlightMax: number, source: CallSource<Call>) {
    this.#connection = connection;
    this.#source = source;
    this.#inFlightMax = inFlightMax;
    connection.listen({
      frame: (type, flags, stream, payload) => {
        if (type === FRAME_DATA) this.#onMessage(stream, payload.length);
        else if (type === FRAME_HEADERS && (flags & FLAG_END_STREAM) !== 0) this.#onEnd(stream);
      },
      wasRead: () => this.pump(),
      closed: () => {
        if (this.#calls.size > 0) source.failed(new Error("the server closed a connection"));
      },
      failed: (error) => source.failed(error),
    });
  }

  static async open<Call extends UnaryCall>(
    port: number,
    inFlightMax: number,
    source: CallSource<Call>,
  ): Promise<UnaryConnection<Call>> {
    return new UnaryConnection(await FrameConnection.open(port, windows), inFlightMax, source);
  }

  get inFlight(): number {
    return this.#calls.size;
  }

  /** Sends calls from the source as far as there is room. */
  pump(): void {
    const frames: Buffer[] = [];
    while (this.#calls.size < this.#inFlightMax) {
      const call = this.#waiting ?? this.#source.next();
      if (call === undefined) break;
      const { message } = call;
      if (message.length > this.#connection.sendWindow) {
        this.#waiting = call;
        break;
      }
      this.#waiting = undefined;
      this.#connection.sendWindow -= message.length;
      const stream = this.#nextStream;
      this.#nextStream += 2;
      this.#calls.set(stream, { call, startedAt: performance.now(), answerBytes: 0 });
      const headers = this.#headersOf(call.path);
      frames.push(encodeFrame(FRAME_HEADERS, FLAG_END_HEADERS, stream, headers));
      frames.push(encodeFrame(FRAME_DATA, FLAG_END_STREAM, stream, message));
    }
    this.#connection.send(frames);
  }

  close(): void {
    this.#connection.close();
  }

  #headersOf(path: string): Buffer {
    let headers = this.#headers.get(path);
    if (headers === undefined) {
      headers = requestHeaders(path, this.#connection.authority);
      this.#headers.set(path, headers);
    }
    return headers;
  }

  #onMessage(stream: number, bytes: number): void {
    const call = this.#calls.get(stream);
    if (call !== undefined) call.answerBytes += bytes;
  }

  #onEnd(stream: number): void {
    const inFlight = this.#calls.get(stream);
    if (inFlight === undefined) return;
    this.#calls.delete(stream);
    const { call, startedAt, answerBytes } = inFlight;
    this.#source.ended(call, (performance.now() - startedAt) * 1000, answerBytes);
  }
}
