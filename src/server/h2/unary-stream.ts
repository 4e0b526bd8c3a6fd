// SPDX-License-Identifier: Apache-2.0

import { FRAME_BYTES_MAX, MESSAGE_PREFIX_BYTES, uint32At } from "../../api/http2/frames.ts";
import { lend, reclaim } from "../../base/borrowed-bytes.ts";
import { bytesIn } from "../../base/bytes.ts";
import { GrpcCode } from "../../base/grpc-code.ts";
import type { CancelReason, Trailers, UnaryCall, UnaryHandler } from "./call.ts";
import type { MethodCounters } from "./method-table.ts";
import type { RequestHead } from "./request-head.ts";
import { ServerStream, type StreamHost } from "./server-stream.ts";

const TWO_MESSAGES =
  "cardinality violation: received multiple request messages for non-client-streaming RPC";

/**
 * A call with one request; the handler is called when the request is complete and is the only one.
 */
export class UnaryStream extends ServerStream implements UnaryCall {
  announcedBytes: number | undefined = undefined;
  readonly #handler: UnaryHandler;
  #listener: ((reason: CancelReason) => void) | undefined;
  /** The request, until END_STREAM shows that no other one follows, and while it waits in the queue. */
  #request: Buffer | undefined;
  #requestKeptBytes = 0;

  constructor(
    host: StreamHost,
    id: number,
    head: RequestHead,
    counters: MethodCounters,
    deadlineMs: number | undefined,
    sendWindow: number,
    handler: UnaryHandler,
  ) {
    super(host, id, head, counters, deadlineMs, sendWindow);
    this.#handler = handler;
  }

  release(): void {
    if (!this.isWorking) return;
    this.isWorking = false;
    if (this.hasLeft) this.host.workEnded(this);
  }

  respond(message: Uint8Array): void {
    this.release();
    if (this.ended || !this.checkSend(message.length, message)) return;
    this.finish(GrpcCode.ok, "");
    this.host.sender.answer(this, message);
  }

  respondPages(pages: readonly Uint8Array[]): void {
    this.release();
    if (this.ended) return;
    const length = bytesIn(pages);
    if (!this.checkSend(length)) return;
    this.finish(GrpcCode.ok, "");
    this.host.sender.answerPages(this, length, pages);
  }

  override fail(code: number, message: string, trailers?: Trailers): void {
    this.release();
    super.fail(code, message, trailers);
  }

  onCancel(listener: (reason: CancelReason) => void): void {
    this.#listener = listener;
  }

  receive(bytes: Buffer, start: number, end: number): void {
    const length = end - start - MESSAGE_PREFIX_BYTES;
    if (
      this.clientDone &&
      length >= 0 &&
      this.assembly === undefined &&
      bytes[start] === 0 &&
      uint32At(bytes, start + 1) === length &&
      length <= this.host.limits.maxReceiveBytes
    ) {
      this.countReceived(length);
      this.#submit(bytes.subarray(start + MESSAGE_PREFIX_BYTES, end));
      return;
    }
    this.#receiveInParts(bytes, start, end);
  }

  #submit(request: Buffer): void {
    const { requests } = this.host;
    if (!requests.mustWait(this.path, request)) {
      requests.remove(this);
      return this.#handle(request);
    }
    // A request within one frame may be in the socket's memory.
    this.#request = request.length > FRAME_BYTES_MAX ? request : Buffer.from(request);
    requests.add(this, request.length);
  }

  startRequest(): void {
    const request = this.#request;
    this.#request = undefined;
    if (request !== undefined) this.#handle(request);
  }

  #handle(request: Uint8Array): void {
    this.isWorking = true;
    this.begin();
    const lent = lend(request);
    this.observeRequest(lent);
    this.#handler(this, lent);
    reclaim(lent);
  }

  #receiveInParts(bytes: Buffer, start: number, end: number): void {
    this.assemble(bytes, start, end);
    if (this.ended) return;
    if (!this.clientDone) {
      this.host.consumed(this, end - start);
      return;
    }
    const request = this.#request;
    if (request === undefined) {
      const isCutOff = this.assembly?.isInMessage === true;
      this.fail(GrpcCode.unknown, isCutOff ? "unexpected EOF" : "EOF");
    } else if (this.assembly?.atBoundary !== true) {
      this.fail(GrpcCode.internal, TWO_MESSAGES);
    } else {
      this.#releaseRequest();
      this.#submit(request);
    }
  }

  override acceptsMessage(flag: number, length: number): boolean {
    this.announcedBytes = length;
    return super.acceptsMessage(flag, length);
  }

  override message(flag: number, message: Buffer): boolean {
    if (this.#request !== undefined) {
      this.fail(GrpcCode.internal, TWO_MESSAGES);
      return true;
    }
    const plain = this.plain(flag, message);
    if (plain === undefined) return true;
    if (this.clientDone) {
      this.#request = plain;
    } else if (this.assemblyGrew(plain.length)) {
      this.#requestKeptBytes = plain.length;
      this.#request = Buffer.from(plain);
    }
    return true;
  }

  #releaseRequest(): void {
    this.host.assemblyGrew(-this.#requestKeptBytes);
    this.#requestKeptBytes = 0;
    this.#request = undefined;
  }

  protected override finish(code: number, message: string): void {
    if (this.#request !== undefined) this.#releaseRequest();
    super.finish(code, message);
  }

  protected override notifyCancel(reason: CancelReason): void {
    this.#listener?.(reason);
  }
}
