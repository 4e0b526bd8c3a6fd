// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import { Readable, Writable } from "node:stream";
import { ErrorCode } from "../../api/http2/frames.ts";
import type { HttpHandler, HttpRequest, HttpResponse } from "../net/index.ts";
import { ByteQueue } from "./byte-queue.ts";
import type { Deadlined } from "./deadline-wheel.ts";
import type { RequestHead } from "./request-head.ts";
import type { PendingResponse } from "./sender.ts";
import type { OpenStream, StreamHost } from "./server-stream.ts";

/** One chunk waits in the request; further ones wait in the stream, and are counted. */
const CHUNKS_AHEAD = 1;

type Done = () => void;

/**
 * A plain HTTP request and its answer on a connection shared with gRPC. Unread input stops the
 * client, and a slow client stops the handler.
 */
export class HttpStream implements OpenStream {
  readonly id: number;
  readonly headBytes: number;
  receiveWindow: number;
  unacknowledged = 0;
  isWidened = false;
  sendWindow: number;
  clientDone = false;
  isWorking = false;
  hasLeft = false;
  headersSent = false;
  pending: PendingResponse | undefined = undefined;
  // The handler sets its own deadlines, if any.
  readonly deadlineMs = undefined;
  wheelNext: Deadlined | undefined = undefined;
  wheelPrevious: Deadlined | undefined = undefined;
  wheelSlot = -1;
  readonly #host: StreamHost;
  readonly #handler: HttpHandler;
  readonly #isHead: boolean;
  readonly #request: StreamRequest;
  readonly #response: StreamResponse;
  /** Received data that was not read yet. */
  readonly #received = new ByteQueue();
  /** Remaining bytes of the body, if the client sent its length. */
  #announced: number | undefined;
  #isAsked = false;
  #written: Done | undefined;

  constructor(
    host: StreamHost,
    id: number,
    head: RequestHead,
    sendWindow: number,
    socket: Socket,
    handler: HttpHandler,
  ) {
    this.#handler = handler;
    this.#host = host;
    this.id = id;
    this.headBytes = head.largeBytes;
    this.sendWindow = sendWindow;
    this.receiveWindow = host.limits.initialWindowBytes;
    this.#isHead = head.method === "HEAD";
    this.#request = new StreamRequest(head, socket, () => this.#give());
    this.#response = new StreamResponse(this);
    const length = head.metadata.get("content-length");
    if (length !== undefined) this.#announced = /^\d+$/.test(length) ? Number(length) : Number.NaN;
  }

  /** The part of the body that the client can send before the handler reads it. */
  get earlyBytes(): number {
    const { initialWindowBytes } = this.#host.limits;
    return this.clientDone
      ? 0
      : Math.min(this.#announced || initialWindowBytes, initialWindowBytes);
  }

  startRequest(): void {
    this.isWorking = true;
    const ended = (): void => {
      this.isWorking = false;
      if (this.hasLeft) this.#host.workEnded(this);
    };
    this.#handler(this.#request, this.#response).then(ended, () => {
      ended();
      this.#response.destroy();
    });
  }

  receive(bytes: Buffer, start: number, end: number): void {
    const size = end - start;
    if (this.#announced !== undefined) {
      this.#announced -= size;
      const isWrong = this.clientDone ? this.#announced !== 0 : !(this.#announced >= 0);
      if (isWrong) return this.#host.reset(this, ErrorCode.protocolError);
    }
    if (size > 0) {
      if (!this.#host.assemblyGrew(size)) {
        return this.#host.reset(this, ErrorCode.enhanceYourCalm);
      }
      this.#received.append(bytes, start, end);
    }
    if (this.#isAsked) this.#give();
  }

  /** The request reads the available data. */
  #give(): void {
    const { bytes } = this.#received;
    this.#isAsked = bytes === 0 && !this.clientDone;
    if (this.#isAsked) return;
    if (bytes === 0) return void this.#request.push(null);
    const chunk = Buffer.allocUnsafe(bytes);
    this.#received.take(chunk, 0, bytes);
    this.#host.assemblyGrew(-bytes);
    if (!this.hasLeft) this.#host.consumed(this, bytes);
    this.#request.push(chunk);
  }

  start(status: number, fields: ReadonlyMap<string, string>): void {
    if (this.headersSent) return;
    const { sender } = this.#host;
    sender.plainHead(this, sender.headers.plain(status, fields));
  }

  /** Sends a part of the answer; calls back when the client's windows have accepted it. */
  write(bytes: Uint8Array, done: Done): void {
    if (this.#isHead || bytes.length === 0) return done();
    this.#host.sender.plainData(this, bytes);
    if (this.pending === undefined) done();
    else this.#written = done;
  }

  end(): void {
    this.#host.sender.plainEnd(this);
  }

  pendingShrank(): void {
    if (this.pending !== undefined) return;
    const done = this.#written;
    this.#written = undefined;
    done?.();
  }

  responseSent(): void {
    this.#host.streamDone(this);
    this.#forget();
  }

  cancel(): void {
    this.#host.sender.drop(this);
    this.#forget();
    this.#response.destroy();
  }

  deadlineReached(): void {}

  #forget(): void {
    this.#host.assemblyGrew(-this.#received.bytes);
    this.#received.clear();
    this.#request.destroy();
  }
}

class StreamRequest extends Readable implements HttpRequest {
  readonly method: string;
  readonly url: string;
  readonly headersDistinct: NodeJS.Dict<string[]>;
  readonly socket: Socket;
  readonly #ask: () => void;

  constructor(head: RequestHead, socket: Socket, ask: () => void) {
    super({ highWaterMark: CHUNKS_AHEAD });
    this.method = head.method;
    this.url = head.path;
    this.socket = socket;
    this.#ask = ask;
    const fields = new Map<string, string[]>();
    for (const [name, value] of head.metadata.fields()) {
      const values = fields.get(name);
      if (values === undefined) fields.set(name, [value]);
      else values.push(value);
    }
    const authority = head.metadata.get(":authority");
    if (authority !== undefined) fields.set("host", [authority]);
    this.headersDistinct = Object.fromEntries(fields);
  }

  override _read(): void {
    this.#ask();
  }
}

class StreamResponse extends Writable implements HttpResponse {
  statusCode = 200;
  readonly #stream: HttpStream;
  readonly #fields = new Map<string, string>();

  constructor(stream: HttpStream) {
    super();
    this.#stream = stream;
  }

  get headersSent(): boolean {
    return this.#stream.headersSent;
  }

  setHeader(name: string, value: string | number): void {
    // HTTP/2 has no such header: its connections end by frames.
    if (name.toLowerCase() === "connection") return;
    this.#fields.set(name.toLowerCase(), String(value));
  }

  override _write(chunk: Uint8Array, _encoding: BufferEncoding, done: Done): void {
    this.#start();
    this.#stream.write(chunk, done);
  }

  override _final(done: Done): void {
    this.#start();
    this.#stream.end();
    done();
  }

  #start(): void {
    if (this.headersSent) return;
    this.setHeader("date", new Date().toUTCString());
    this.#stream.start(this.statusCode, this.#fields);
  }
}
