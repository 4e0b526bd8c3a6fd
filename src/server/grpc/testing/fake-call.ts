// SPDX-License-Identifier: Apache-2.0

import type { Metadata, UnaryCall } from "../../h2/index.ts";

/** Records how a handler ends a call. */
export class FakeCall implements UnaryCall {
  readonly path = "/";
  readonly metadata = { get: () => undefined } as unknown as Metadata;
  readonly peerAddress = "127.0.0.1:1";
  readonly certificateName = undefined;
  readonly deadlineMs = undefined;
  ended = false;
  reservedBytes = 0;
  readonly answers: Buffer[] = [];
  readonly failures: [code: number, message: string][] = [];

  /** Empty if there is none. */
  get answer(): Buffer {
    return this.answers[0] ?? Buffer.alloc(0);
  }

  respond(message: Uint8Array): void {
    this.respondPages([message]);
  }

  respondPages(pages: readonly Uint8Array[]): void {
    this.answers.push(Buffer.concat(pages));
    this.ended = true;
  }

  fail(code: number, message: string): void {
    if (!this.ended) this.failures.push([code, message]);
    this.ended = true;
  }

  reserveResponseBytes(bytes: number): boolean {
    this.reservedBytes += bytes;
    return true;
  }

  releaseResponseBytes(): void {
    this.reservedBytes = 0;
  }

  release(): void {}
  onCancel(): void {}
  observe(): void {}
}
