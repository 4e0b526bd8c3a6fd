// SPDX-License-Identifier: Apache-2.0

import { encodeMessage, encodePrefix } from "../api/http2/encode.ts";
import { FRAME_BYTES_MAX } from "../api/http2/frames.ts";
import type { HeaderEntry } from "../api/http2/hpack/header-entry.ts";
import { MessageAssembly, type MessageSink } from "../api/http2/message-assembly.ts";
import { GrpcCode } from "../api/rpc-errors.ts";
import { Fifo } from "../base/fifo.ts";
import { RpcError } from "./errors.ts";
import type { CallEnd, LinkCall, ResponseSink } from "./transport.ts";

/** The session that carries a call. */
export interface Carrier {
  /** Gives the call a stream, now or later. */
  begin(call: Call): void;
  /** Sends what was added to the call's request. */
  continue(call: Call): void;
  /** Bytes of the answer were read. */
  wasRead(call: Call): void;
  /** The call is over. */
  ended(call: Call): void;
}

/** One gRPC call on its stream: what is still to be sent, and what has come of the answer. */
export class Call implements LinkCall, MessageSink {
  /** 0 until the session has given it a stream. */
  streamId = 0;
  /** The peer's window of this stream. */
  sendWindow = 0;
  /** Received bytes that the peer was not told of, and how many of them nobody has read yet. */
  unreported = 0;
  unread = 0;
  readonly fields: Buffer;
  readonly #sink: ResponseSink;
  readonly #bytesMax: number;
  readonly #assembly = new MessageAssembly(this, Buffer.allocUnsafeSlow);
  readonly #unsent = new Fifo<Uint8Array>();
  /** Sent bytes of the first of them. */
  #taken = 0;
  readonly #answerFields = new Map<string, string>();
  #isRequestWhole = false;
  #isOver = false;
  #carrier: Carrier | undefined;

  /** @param fields the encoded header fields @param bytesMax limit of a received message */
  constructor(fields: Buffer, bytesMax: number, sink: ResponseSink) {
    this.fields = fields;
    this.#bytesMax = bytesMax;
    this.#sink = sink;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  begin(carrier: Carrier): void {
    this.#carrier = carrier;
    carrier.begin(this);
  }

  /** Adds a message to the request; its bytes must not change any more. After the last one, only the answer is awaited. */
  write(message: Uint8Array, isLast = false): void {
    if (this.#isOver) return;
    // Copies of large messages cause full garbage collections.
    if (message.length > FRAME_BYTES_MAX) {
      this.#unsent.push(encodePrefix(message));
      this.#unsent.push(message);
    } else this.#unsent.push(encodeMessage(message));
    this.#isRequestWhole = isLast;
    this.#carrier?.continue(this);
  }

  buffered(bytes: number): void {
    this.unread += bytes;
    if (bytes < 0) this.#carrier?.wasRead(this);
  }

  get hasUnsent(): boolean {
    return this.#unsent.length > 0;
  }

  /** Whether the server has the whole request. */
  get isSent(): boolean {
    return this.#isRequestWhole && this.#unsent.length === 0;
  }

  /** The next bytes of the request, at most `bytesMax`. */
  take(bytesMax: number): Uint8Array {
    const first = this.#unsent.first ?? Buffer.alloc(0);
    const bytes = first.subarray(this.#taken, this.#taken + bytesMax);
    this.#taken += bytes.length;
    if (this.#taken === first.length) {
      this.#taken = 0;
      this.#unsent.shift();
    }
    return bytes;
  }

  headers(fields: readonly HeaderEntry[]): void {
    for (const { name, value } of fields) this.#answerFields.set(name, value);
  }

  /** Takes a part of the answer, `bytes[start, end)`. */
  data(bytes: Buffer, start: number, end: number): void {
    if (!this.#isOver) this.#assembly.push(bytes, start, end);
  }

  acceptsMessage(flag: number, length: number): boolean {
    if (flag !== 0) {
      // With another status, these bytes are a page such as a proxy's error. After `internal`, a watch
      // resumes and a read is not repeated, unlike after the codes that gRPC assigns to 404 and 502.
      const http = this.#answerFields.get(":status") ?? "200";
      const compressed = "the response is compressed, which was not requested";
      this.fail(
        GrpcCode.internal,
        http === "200" ? compressed : `Received HTTP status code ${http}`,
      );
    } else if (length > this.#bytesMax) {
      const sizes = `${length} vs. ${this.#bytesMax}`;
      this.fail(GrpcCode.resourceExhausted, `grpc: received message larger than max (${sizes})`);
    }
    return !this.#isOver;
  }

  message(_flag: number, message: Buffer, isAssembled: boolean): boolean {
    this.#sink.message(message, isAssembled);
    return !this.#isOver;
  }

  assemblyGrew(): boolean {
    return true;
  }

  /** The server has ended the stream. */
  complete(): void {
    const status = this.#answerFields.get("grpc-status");
    if (status === undefined) {
      const http = this.#answerFields.get(":status") ?? "";
      this.fail(codeOfHttp(http), `Received HTTP status code ${http}`);
    } else if (status !== "0") {
      this.fail(Number(status), decodeMessage(this.#answerFields.get("grpc-message") ?? ""));
    } else if (!this.#assembly.atBoundary) {
      this.fail(GrpcCode.internal, "the response was truncated within a message");
    } else this.end(undefined);
  }

  fail(code: number, details: string): void {
    this.end(new RpcError(code, details));
  }

  end(end: CallEnd): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#carrier?.ended(this);
    this.#sink.end(end);
  }
}

/** gRPC's text is percent-encoded UTF-8; invalid parts stay unchanged. */
function decodeMessage(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function codeOfHttp(status: string): number {
  const codes: Readonly<Record<string, number>> = {
    "400": GrpcCode.internal,
    "401": GrpcCode.unauthenticated,
    "403": GrpcCode.permissionDenied,
    "404": GrpcCode.unimplemented,
    "429": GrpcCode.unavailable,
    "502": GrpcCode.unavailable,
    "503": GrpcCode.unavailable,
    "504": GrpcCode.unavailable,
  };
  return codes[status] ?? GrpcCode.unknown;
}
