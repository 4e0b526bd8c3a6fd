// SPDX-License-Identifier: Apache-2.0

import type * as Grpc from "@grpc/grpc-js";
import { GrpcCode } from "../api/rpc-errors.ts";
import { errorText } from "../base/error-text.ts";
import { RpcError } from "./errors.ts";
import {
  type CallEnd,
  type CallRequest,
  type LinkCall,
  type ResponseSink,
  STREAM_WINDOW_BYTES,
} from "./transport.ts";

/**
 * Statuses that grpc-js gives to calls which no server has processed. It does not pass on a stream's
 * reset code, so only these texts show it. A refused stream has the second while its request is being written.
 */
const UNSENT = new RegExp(
  [
    "^Stream refused by server$",
    "^Write error: Stream closed with error code NGHTTP2_REFUSED_STREAM$",
    "^Channel closed before call started$",
  ].join("|"),
);
const TOO_LARGE = /^Received message larger than max \((\d+) vs\.? (\d+)\)/;
/**
 * A broken socket, which grpc-js does not always report as unavailable. A stream that fails to start because of
 * a forbidden header is none, and must not be repeated: grpc-js drops the connection at each attempt.
 */
const BROKEN =
  /triggered by internal client error|^Write error: |^Failed to start HTTP\/2 stream(?!.*header)/i;

const same = (message: Buffer): Buffer => message;

/** One call on a grpc-js channel. */
export class GrpcCall implements LinkCall {
  readonly #sink: ResponseSink;
  readonly #hasInterceptors: boolean;
  #cancel: (() => void) | undefined;
  #readable: Grpc.ClientReadableStream<Buffer> | undefined;
  #writable: Grpc.ClientDuplexStream<Buffer, Buffer> | undefined;
  #bufferedBytes = 0;
  #isOver = false;

  constructor(sink: ResponseSink, hasInterceptors: boolean) {
    this.#hasInterceptors = hasInterceptors;
    this.#sink = sink;
  }

  start(grpc: typeof Grpc, client: Grpc.Client, request: CallRequest): void {
    const { kind, path } = request;
    try {
      const metadata = new grpc.Metadata();
      for (const [name, value] of Object.entries(request.metadata)) metadata.set(name, value);
      const message = bufferOf(request.message ?? new Uint8Array());
      if (kind === "probe") this.#probe(client, path, message, metadata);
      else if (kind === "unary") this.#unary(client, path, message, metadata);
      else if (kind === "server-stream") {
        this.#read(client.makeServerStreamRequest(path, same, same, message, metadata, {}));
      } else {
        this.#writable = client.makeBidiStreamRequest(path, same, same, metadata, {});
        this.#read(this.#writable);
      }
    } catch (cause) {
      // Invalid metadata, or an interceptor that throws.
      this.end(new RpcError(GrpcCode.unknown, errorText(cause), { cause }));
    }
  }

  write(message: Uint8Array): void {
    // Copied: grpc-js sends it later, when the caller may have reused the memory.
    if (!this.#isOver) this.#writable?.write(Buffer.from(message));
  }

  buffered(bytes: number): void {
    this.#bufferedBytes += bytes;
    if (this.#bufferedBytes >= STREAM_WINDOW_BYTES) this.#readable?.pause();
    else if (bytes < 0) this.#readable?.resume();
  }

  end(end: CallEnd): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#cancel?.();
    this.#sink.end(end);
  }

  #unary(client: Grpc.Client, path: string, message: Buffer, metadata: Grpc.Metadata): void {
    const respond: Grpc.requestCallback<Buffer> = (error, response) => {
      if (error === null && response !== undefined) this.#receive(response);
      this.#finish(error ?? undefined);
    };
    // grpc-js captures a stack for each call, which is a tenth of its CPU time, and is not used here.
    const { stackTraceLimit } = Error;
    if (!this.#hasInterceptors) Reflect.set(Error, "stackTraceLimit", 0);
    try {
      const call = client.makeUnaryRequest(path, same, same, message, metadata, {}, respond);
      this.#cancel = () => call.cancel();
    } finally {
      Reflect.set(Error, "stackTraceLimit", stackTraceLimit);
    }
  }

  /** Directly on the channel, below interceptors and instrumentation. */
  #probe(client: Grpc.Client, path: string, message: Buffer, metadata: Grpc.Metadata): void {
    const call = client.getChannel().createCall(path, Infinity, null, null, null);
    call.start(metadata, {
      onReceiveMetadata: () => {},
      onReceiveMessage: (response: Buffer) => {
        this.#receive(response);
        call.startRead();
      },
      onReceiveStatus: (status) => this.#finish(status),
    });
    call.sendMessageWithContext({}, message);
    call.halfClose();
    call.startRead();
  }

  #read(stream: Grpc.ClientReadableStream<Buffer>): void {
    this.#readable = stream;
    this.#cancel = () => stream.cancel();
    stream.on("data", (message: Buffer) => this.#receive(message));
    stream.on("error", () => {});
    stream.on("status", (status: Grpc.StatusObject) => {
      // Messages that were received before the status come first.
      while (stream.read() !== null);
      this.#finish(status);
    });
  }

  #receive(message: Buffer): void {
    if (!this.#isOver) this.#sink.message(message, true);
  }

  #finish(status: Pick<Grpc.StatusObject, "code" | "details"> | undefined): void {
    this.#cancel = undefined;
    this.end(status && endOf(status));
  }
}

function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

/** The outcome in the terms of the built-in transport. */
function endOf(status: Partial<Grpc.StatusObject>): CallEnd {
  // For a message that does not decompress, grpc-js reports a status without these.
  const { code = GrpcCode.internal, details = "the response is malformed" } = status;
  if (code === 0) return undefined;
  if (typeof code !== "number") return new RpcError(GrpcCode.internal, details);
  if (UNSENT.test(details)) return "unsent";
  if (BROKEN.test(details)) return new RpcError(GrpcCode.unavailable, "Connection dropped");
  const text = details.replace(TOO_LARGE, "grpc: received message larger than max ($1 vs. $2)");
  return new RpcError(code, text);
}
