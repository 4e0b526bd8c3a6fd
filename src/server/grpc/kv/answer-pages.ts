// SPDX-License-Identifier: Apache-2.0

import { freeBytes } from "../../../base/free-bytes.ts";
import { WireWriter } from "../../../base/wire-writer.ts";
import type { UnaryCall } from "../../h2/index.ts";

/** Size at which a page is complete. */
export const PAGE_BYTES = 512 * 1024;
/** What one step may write on top of that, for pairs of the usual size. */
const PAGE_ROOM_BYTES = 2 * PAGE_BYTES + 64 * 1024;

/**
 * An answer that may be too large to be built, or copied, in one turn. It begins in a shared writer
 * that is borrowed for this turn; later parts go to separate pages, which the connection takes over
 * without a copy.
 */
export class AnswerPages {
  #writer: WireWriter | undefined;
  /** Bytes in the previous pages. */
  #whole = 0;
  readonly #pages: Uint8Array[] = [];
  readonly #lend: () => WireWriter;
  #keepLent: (() => void) | undefined;

  /**
   * `lend` is called for the first bytes, `keep` if the borrowed writer is needed for longer and
   * cannot be returned.
   */
  constructor(lend: () => WireWriter, keep: () => void) {
    this.#lend = lend;
    this.#keepLent = keep;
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
    this.#keepLent?.();
    this.#keepLent = undefined;
    const { length } = this.#writer;
    if (length < PAGE_BYTES) return 0;
    this.#pages.push(this.#writer.view());
    this.#whole += length;
    this.#writer = new WireWriter(PAGE_ROOM_BYTES);
    return length;
  }

  /** The answer is no longer needed. */
  discard(): void {
    for (const page of this.#pages.splice(0)) freeBytes(page);
    if (this.#keepLent === undefined && this.#writer !== undefined) freeBytes(this.#writer.view());
    this.#writer = undefined;
  }

  /** All written parts, in order. */
  get parts(): readonly Uint8Array[] {
    return [...this.#pages, this.writer.view()];
  }

  respond(call: UnaryCall): void {
    if (this.#pages.length === 0) call.respond(this.writer.view());
    else call.respondPages(this.parts);
  }
}
