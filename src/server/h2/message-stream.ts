// SPDX-License-Identifier: Apache-2.0

import { reclaim } from "../../base/borrowed-bytes.ts";
import { bytesIn } from "../../base/bytes.ts";
import { GrpcCode } from "../../base/grpc-code.ts";
import { ByteQueue } from "./byte-queue.ts";
import type { CancelReason, StreamCall, StreamHandler, StreamListener } from "./call.ts";
import { TOO_SLOW } from "./limits.ts";
import { ServerStream } from "./server-stream.ts";
import { failUnreadable } from "./unreadable.ts";

/** A call with a stream in at least one direction. */
export class MessageStream extends ServerStream implements StreamCall {
  #listener: StreamListener | undefined;
  #paused = false;
  /** Input received while paused; at most the receive window. */
  readonly #held = new ByteQueue();
  /** Held input is being delivered: a handler that resumes meanwhile needs no second delivery. */
  #isDelivering = false;
  #halfCloseTold = false;
  /** All further input is dropped. */
  #isUnreadable = false;
  #wantsDrain = false;
  /** Borrowed bytes have not left yet. */
  #hasLoan = false;

  /** Such calls never wait in the queue: `open` starts them. */
  startRequest(): void {}

  /** Calls the handler, once, after the connection has registered the stream. */
  open(handler: StreamHandler): void {
    this.begin();
    this.#listener = handler(this);
  }

  get bufferedBytes(): number {
    return this.pending?.data.bytes ?? 0;
  }

  write(message: Uint8Array): boolean {
    if (this.ended || !this.checkSend(message.length, message) || !this.#checkQueue()) return false;
    this.host.sender.message(this, message);
    return this.#hasRoom();
  }

  writePages(pages: readonly Uint8Array[]): boolean {
    const length = bytesIn(pages);
    if (this.ended || !this.checkSend(length) || !this.#checkQueue()) return false;
    this.host.sender.messagePages(this, length, pages);
    this.host.sender.pump();
    return this.#hasRoom();
  }

  #hasRoom(): boolean {
    this.#wantsDrain ||= this.bufferedBytes > this.host.limits.streamQueueBytesHigh;
    return !this.#wantsDrain;
  }

  lend(messages: readonly (readonly Uint8Array[])[]): boolean {
    for (const pieces of messages) {
      if (this.ended || !this.checkSend(bytesIn(pieces))) return false;
    }
    if (!this.#checkQueue()) return false;
    this.host.sender.lend(this, messages);
    this.#hasLoan = this.bufferedBytes > 0;
    this.#wantsDrain ||= this.#hasLoan;
    return !this.#wantsDrain;
  }

  /** False if the handler kept writing although the client accepts too little. */
  #checkQueue(): boolean {
    const { limits, sender } = this.host;
    if (this.bufferedBytes <= limits.streamQueueBytesMax) return true;
    sender.drop(this);
    this.abort(GrpcCode.resourceExhausted, TOO_SLOW);
    return false;
  }

  end(): void {
    if (this.ended) return;
    this.finish(GrpcCode.ok, "");
    this.host.sender.end(this, GrpcCode.ok, "", []);
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    if (this.#isDelivering) return;
    this.#deliverHeld();
    this.#tellHalfClose();
  }

  receive(bytes: Buffer, start: number, end: number): void {
    if (this.ended || this.#isUnreadable) return;
    if (this.#paused) {
      if (end > start) this.#held.append(bytes, start, end);
      return;
    }
    this.#deliver(bytes, start, end);
    this.#tellHalfClose();
  }

  /** Delivers in place: a handler that pauses after each message must not move all the others. */
  #deliverHeld(): void {
    this.#isDelivering = true;
    try {
      while (this.#held.bytes > 0 && this.#isReading) {
        const front = this.#held.front();
        const reached = this.assemble(front, 0, front.length);
        this.#held.skip(reached);
        if (!this.ended) this.host.consumed(this, reached);
      }
    } finally {
      this.#isDelivering = false;
    }
  }

  #deliver(bytes: Buffer, start: number, end: number): void {
    const reached = this.assemble(bytes, start, end);
    if (this.ended) return;
    if (reached < end) this.#held.append(bytes, reached, end);
    this.host.consumed(this, reached - start);
  }

  override message(flag: number, message: Buffer): boolean {
    const plain = this.plain(flag, message);
    if (plain !== undefined) {
      this.observeRequest(plain);
      this.#listener?.onMessage(plain);
      reclaim(plain);
    }
    return this.#isReading;
  }

  get #isReading(): boolean {
    return !this.#paused && !this.ended && !this.#isUnreadable;
  }

  protected override unreadable(code: number, message: string): void {
    this.#isUnreadable = true;
    failUnreadable(this, this.#listener, code, message);
  }

  #tellHalfClose(): void {
    if (!this.clientDone || !this.#isReading || this.#halfCloseTold) return;
    this.#halfCloseTold = true;
    // A partial prefix after the last message is ignored, as in Go's library.
    if (this.assembly?.isInMessage === true) {
      this.unreadable(GrpcCode.internal, "unexpected EOF");
      return;
    }
    this.#listener?.onHalfClose();
  }

  override pendingShrank(): void {
    if (this.ended) return;
    this.#listener?.onSent?.();
    if (!this.#wantsDrain) return;
    const enough = this.#hasLoan ? 0 : this.host.limits.streamQueueBytesHigh / 2;
    if (this.bufferedBytes > enough) return;
    this.#hasLoan = false;
    this.#wantsDrain = false;
    this.#listener?.onDrain?.();
  }

  protected override notifyCancel(reason: CancelReason): void {
    this.#listener?.onCancel(reason);
  }
}
