// SPDX-License-Identifier: Apache-2.0

import { WatchRequest, WatchResponse } from "../../../api/gen/etcdserverpb.ts";
import type { WatchedRange } from "../../../api/key-queue.ts";
import { GrpcCode, rpcErrors } from "../../../api/rpc-errors.ts";
import { Fifo } from "../../../base/fifo.ts";
import type { AnswerListener, LocalCall } from "../../h2/index.ts";
import { CallFailure } from "./call-failure.ts";

/** Returns the responses of a watch one by one; later events stay in the store. */
export class WatchReader implements AnswerListener {
  bufferedBytes = 0;
  readonly #call: LocalCall;
  readonly #responses = new Fifo<WatchResponse>();
  #failure: CallFailure | undefined;
  #waiting: PromiseWithResolvers<WatchResponse> | undefined;

  constructor(begin: (listener: AnswerListener) => LocalCall) {
    this.#call = begin(this);
  }

  begin(range: WatchedRange): void {
    this.#call.send(WatchRequest.encode({ createRequest: range }));
  }

  /** The next response with events; rejects with a `CallFailure`. One caller at a time. */
  next(): Promise<WatchResponse> {
    const response = this.#responses.shift();
    if (response !== undefined) return Promise.resolve(response);
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    this.#waiting = Promise.withResolvers();
    const { promise } = this.#waiting;
    this.bufferedBytes = 0;
    this.#call.drained();
    return promise;
  }

  onMessage(message: Uint8Array): boolean {
    // The message's memory is reused after this.
    const response = WatchResponse.decode(Buffer.from(message));
    if (response.canceled) {
      const { code, message: text } = rpcErrors.compacted;
      if (response.compactRevision !== 0) this.fail(new CallFailure(code, text));
      else this.fail(new CallFailure(GrpcCode.unknown, response.cancelReason));
      return true;
    }
    if (response.events.length === 0) return true;
    const waiting = this.#waiting;
    this.#waiting = undefined;
    if (waiting !== undefined) {
      waiting.resolve(response);
      return true;
    }
    this.#responses.push(response);
    this.bufferedBytes += message.length;
    return false;
  }

  onEnd(code: number, message: string): void {
    this.fail(new CallFailure(code, message));
  }

  onReleased(): void {}

  fail(failure: CallFailure): void {
    if (this.#failure !== undefined) return;
    this.#failure = failure;
    this.#call.cancel();
    this.#waiting?.reject(failure);
  }

  close(): void {
    this.#responses.clear();
    this.fail(new CallFailure(GrpcCode.canceled, "closed"));
  }
}
