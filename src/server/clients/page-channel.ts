// SPDX-License-Identifier: Apache-2.0

import { type MessagePort, receiveMessageOnPort } from "node:worker_threads";
import { bytesIn } from "../../base/bytes.ts";
import { beforeTransfer } from "../../base/free-bytes.ts";
import { invariant } from "../../base/invariant.ts";
import type { HeldBytes } from "../h2/index.ts";

/**
 * Passes long responses to a client thread without a copy. Each is sent before the ring's record that
 * announces it, and received with that record, so it keeps its place among the other responses.
 */
export class PageChannel {
  readonly #port: MessagePort;
  readonly #held: HeldBytes;

  constructor(port: MessagePort, held: HeldBytes) {
    this.#port = port;
    this.#held = held;
  }

  /** Takes over the memory of the pages, which count as held until they are received. */
  send(given: readonly Uint8Array[]): void {
    const pages = given.map(withOwnMemory);
    this.#held.add(bytesIn(pages));
    const memory = pages.map(({ buffer }) => buffer);
    memory.forEach(beforeTransfer);
    this.#port.postMessage(pages, memory);
  }

  receive(): readonly Uint8Array[] {
    const pages: Uint8Array[] | undefined = receiveMessageOnPort(this.#port)?.message;
    invariant(pages !== undefined, "pages are sent before their record");
    this.#held.add(-bytesIn(pages));
    return pages;
  }
}

/** Memory can only be handed over whole, and small bytes share theirs with others. */
function withOwnMemory(page: Uint8Array): Uint8Array<ArrayBuffer> {
  const { buffer, byteLength } = page;
  const isAlone = buffer instanceof ArrayBuffer && buffer.byteLength === byteLength;
  if (isAlone) return new Uint8Array(buffer);
  // Large memory is never shared, as for `freeBytes`.
  const isLarge = buffer instanceof ArrayBuffer && buffer.resizable;
  return isLarge ? new Uint8Array(buffer, page.byteOffset, byteLength) : new Uint8Array(page);
}
