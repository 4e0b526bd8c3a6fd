// SPDX-License-Identifier: Apache-2.0

import type { CancelReason, StreamCall, StreamHandler, StreamListener } from "./call.ts";
import { failUnreadable } from "./unreadable.ts";

/** A stream whose handler is not running yet; until then nothing is read from the client. */
export class HeldStream implements StreamListener {
  readonly #call: StreamCall;
  #listener: StreamListener | undefined;

  constructor(call: StreamCall) {
    this.#call = call;
    call.pause();
  }

  open(handler: StreamHandler): void {
    if (this.#call.ended) return;
    this.#listener = handler(this.#call);
    // The handler may hold the stream again, and then resumes it itself.
    if (!(this.#listener instanceof HeldStream)) this.#call.resume();
  }

  onMessage(message: Uint8Array): void {
    this.#listener?.onMessage(message);
  }

  onHalfClose(): void {
    this.#listener?.onHalfClose();
  }

  onUnreadable(code: number, message: string): void {
    failUnreadable(this.#call, this.#listener, code, message);
  }

  onCancel(reason: CancelReason): void {
    this.#listener?.onCancel(reason);
  }

  onDrain(): void {
    this.#listener?.onDrain?.();
  }
}
