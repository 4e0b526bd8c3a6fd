// SPDX-License-Identifier: Apache-2.0

import { gunzipSync } from "node:zlib";
import type { ErrorCode } from "../../api/http2/frames.ts";
import type { GrpcFailure } from "../../api/http2/message-assembly.ts";
import { MessageAssembly, type MessageSink } from "../../api/http2/message-assembly.ts";
import { errorText } from "../../base/error-text.ts";
import { GrpcCode } from "../../base/grpc-code.ts";
import type { CancelReason, Trailers } from "./call.ts";
import type { Deadlined } from "./deadline-wheel.ts";
import type { Metadata } from "./metadata.ts";
import type { MethodCounters } from "./method-table.ts";
import type { RequestHead } from "./request-head.ts";
import type { QueuedRequest, RequestQueue } from "./request-queue.ts";
import type { PendingResponse, Sender, SendingStream } from "./sender.ts";
import { type CallHost, ServerCall } from "./server-call.ts";

/** The interface of a stream for its connection. */
export interface OpenStream extends SendingStream, Deadlined, QueuedRequest {
  /** The number of bytes that the client may still send. */
  receiveWindow: number;
  /** Consumed bytes that were not yet returned to the client's window. */
  unacknowledged: number;
  /** Its window is `streamWindowBytes` instead of the initial one. */
  isWidened: boolean;
  /** The size of a request that needs the queue's grant for that window; undefined for other streams. */
  readonly announcedBytes?: number | undefined;
  /** The client has sent its END_STREAM. */
  clientDone: boolean;
  /** A handler is working for it. */
  readonly isWorking: boolean;
  /** The connection has removed it. */
  hasLeft: boolean;
  /** The size of its headers if they are long; 0 otherwise. */
  readonly headBytes: number;
  /** The payload of a DATA frame; `clientDone` is set before the last one. */
  receive(bytes: Buffer, start: number, end: number): void;
  cancel(reason: CancelReason): void;
}

/** The interface of a connection for its streams. */
export interface StreamHost extends CallHost {
  readonly sender: Sender;
  readonly requests: RequestQueue<OpenStream>;
  readonly peerAddress: string;
  readonly localAddress: string | undefined;
  readonly disablesPush: boolean;
  readonly certificateName: string | undefined;
  /** Counts bytes of incomplete messages; false if there are too many. */
  assemblyGrew(bytes: number): boolean;
  /** The stream has consumed received bytes: the client may send as many again. */
  consumed(stream: OpenStream, bytes: number): void;
  /** The response is sent, the call is over. */
  streamDone(stream: OpenStream): void;
  /** The work for a stream that had already left its connection has ended. */
  workEnded(stream: OpenStream): void;
  /** The client broke a rule with this stream. */
  reset(stream: OpenStream, code: ErrorCode): void;
}

const FLAG_COMPRESSED = 1;
const HELD_INCOMPLETE =
  "etcdx: incomplete messages use too much memory: send fewer at once, or try again later";

/** A call over a stream of a connection: its messages come in frames, and leave in them. */
export abstract class ServerStream extends ServerCall implements OpenStream, MessageSink {
  readonly id: number;
  receiveWindow: number;
  unacknowledged = 0;
  isWidened = false;
  sendWindow: number;
  clientDone = false;
  isWorking = false;
  hasLeft = false;
  headersSent = false;
  pending: PendingResponse | undefined = undefined;
  protected readonly host: StreamHost;
  protected readonly head: RequestHead;
  protected assembly: MessageAssembly | undefined = undefined;

  constructor(
    host: StreamHost,
    id: number,
    head: RequestHead,
    counters: MethodCounters,
    deadlineMs: number | undefined,
    sendWindow: number,
  ) {
    super(host, counters, deadlineMs);
    this.host = host;
    this.id = id;
    this.head = head;
    this.sendWindow = sendWindow;
    this.receiveWindow = host.limits.initialWindowBytes;
  }

  get metadata(): Metadata {
    return this.head.metadata;
  }

  get headBytes(): number {
    return this.head.largeBytes;
  }

  get peerAddress(): string {
    return this.host.peerAddress;
  }

  get localAddress(): string | undefined {
    return this.host.localAddress;
  }

  get disablesPush(): boolean {
    return this.host.disablesPush;
  }

  get certificateName(): string | undefined {
    return this.host.certificateName;
  }

  abstract startRequest(): void;

  abstract receive(bytes: Buffer, start: number, end: number): void;

  abstract message(flag: number, message: Buffer): boolean;

  pendingShrank(): void {}

  protected sendEnd(code: number, message: string, trailers: Trailers): void {
    this.host.sender.end(this, code, message, trailers);
  }

  protected drop(): void {
    this.host.sender.drop(this);
  }

  /** The client sent an unreadable message. */
  protected unreadable(code: number, message: string): void {
    this.abort(code, message);
  }

  responseSent(): void {
    this.host.streamDone(this);
  }

  acceptsMessage(flag: number, length: number): boolean {
    if (this.ended) return false;
    if (flag > FLAG_COMPRESSED) {
      this.unreadable(GrpcCode.internal, `grpc: received unexpected payload format ${flag}`);
      return false;
    }
    const problem = this.receiveProblem(length);
    if (problem !== undefined) this.unreadable(GrpcCode.resourceExhausted, problem);
    return problem === undefined;
  }

  assemblyGrew(bytes: number): boolean {
    if (this.host.assemblyGrew(bytes)) return true;
    this.abort(GrpcCode.resourceExhausted, HELD_INCOMPLETE);
    return false;
  }

  protected override finish(code: number, message: string): void {
    super.finish(code, message);
    this.assembly?.discard();
    this.assembly = undefined;
  }

  /** Passes bytes to the assembly; returns the end of the processed part. */
  protected assemble(bytes: Buffer, start: number, end: number): number {
    this.assembly ??= new MessageAssembly(this);
    return this.assembly.push(bytes, start, end);
  }

  /** The message's decompressed bytes; undefined if it was refused. */
  protected plain(flag: number, message: Buffer): Buffer | undefined {
    const plain = flag === FLAG_COMPRESSED ? this.#decompress(message) : message;
    if (plain !== undefined) this.countReceived(plain.length);
    return plain;
  }

  #decompress(message: Buffer): Buffer | undefined {
    if (!this.head.gzip) {
      const text = "grpc: compressed flag set with identity or empty encoding";
      this.unreadable(GrpcCode.internal, text);
      return undefined;
    }
    const result = inflate(message, this.host.limits.maxReceiveBytes);
    if (Buffer.isBuffer(result)) return result;
    this.unreadable(result.code, result.message);
    return undefined;
  }
}

/** Decompresses a message up to the limit, or returns the call's error. */
function inflate(message: Buffer, bytesMax: number): Buffer | GrpcFailure {
  try {
    return gunzipSync(message, { maxOutputLength: Math.max(1, bytesMax) });
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ERR_BUFFER_TOO_LARGE") {
      const text = `grpc: received message after decompression larger than max ${bytesMax}`;
      return { code: GrpcCode.resourceExhausted, message: text };
    }
    const reason = errorText(error);
    const text = `grpc: failed to decompress the received message: ${reason}`;
    return { code: GrpcCode.internal, message: text };
  }
}
