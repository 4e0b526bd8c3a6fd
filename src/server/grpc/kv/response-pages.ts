// SPDX-License-Identifier: Apache-2.0

import { BytesPool, freeBytes } from "../../../base/free-bytes.ts";
import { WireWriter } from "../../../base/wire-writer.ts";
import type { UnaryCall } from "../../h2/index.ts";

/** Size at which a page is complete. */
export const PAGE_BYTES = 512 * 1024;
/** Includes what one more step writes. Only the used part is resident, which the budget relies on. */
const PAGE_CAPACITY_BYTES = 2 * PAGE_BYTES + 64 * 1024;
/** Pages that are reused, and may therefore be resident in full. */
const POOLED_PAGES_MAX = 16;

const pool = new BytesPool(PAGE_CAPACITY_BYTES, POOLED_PAGES_MAX);

/**
 * An answer that may be too large to be built, or copied, in one turn. It begins in a shared writer
 * that is borrowed for this turn; later parts go to separate pages, which the connection takes over
 * without a copy.
 */
export class ResponsePages {
  #writer: WireWriter | undefined;
  /** Bytes in the previous pages. */
  #whole = 0;
  readonly #pages: Uint8Array[] = [];
  readonly #lend: () => WireWriter;
  /** Whether the writer is the borrowed one. */
  #isLent = true;

  /** `lend` is called for the first bytes. */
  constructor(lend: () => WireWriter) {
    this.#lend = lend;
  }

  get writer(): WireWriter {
    this.#writer ??= this.#lend();
    return this.#writer;
  }

  get length(): number {
    return this.#whole + this.writer.length;
  }

  /** Call this after each step: the turn may end here. Returns the bytes of completed pages. */
  turn(): number {
    if (this.#writer === undefined) return 0;
    const written = this.#writer.view();
    const isLent = this.#isLent;
    if (!isLent && written.length < PAGE_BYTES) return 0;
    this.#isLent = false;
    this.#writer = new WireWriter(pool.take());
    if (isLent) {
      this.#writer.raw(written);
      return this.turn();
    }
    this.#pages.push(written);
    this.#whole += written.length;
    return written.length;
  }

  /** The answer is no longer needed. */
  discard(): void {
    for (const page of this.#pages.splice(0)) freeBytes(page);
    if (!this.#isLent && this.#writer !== undefined) freeBytes(this.#writer.view());
    this.#writer = undefined;
  }

  /** All written parts, in order. */
  get parts(): readonly Uint8Array[] {
    return [...this.#pages, this.writer.view()];
  }

  respond(call: UnaryCall): void {
    if (this.#pages.length > 0) return call.respondPages(this.parts);
    const written = this.writer.view();
    call.respond(written);
    if (!this.#isLent) freeBytes(written);
  }
}
