// SPDX-License-Identifier: Apache-2.0

import { HpackDecoder, HpackError } from "../../api/http2/hpack/hpack-decoder.ts";
import { EMPTY_BUFFER } from "../../base/bytes.ts";
import type { HeldBytes } from "./held-bytes.ts";
import type { H2Limits } from "./limits.ts";
import type { MethodTable } from "./method-table.ts";
import { type RequestHead, readHead } from "./request-head.ts";

/** Decoded blocks kept per connection; a power of two. A further one replaces its slot. */
const CACHE_SLOTS = 16;
/** Longer blocks are always decoded: copying and comparing them would cost as much. */
const CACHED_BLOCK_BYTES_MAX = 256;

interface CachedBlock {
  readonly bytes: Uint8Array;
  /** The block has this meaning only while the table has this version. */
  readonly version: number;
  readonly head: RequestHead;
}

/**
 * Decodes header blocks into request heads. A gRPC client that repeats its headers sends the same
 * few index bytes again, so a block that did not change the dynamic table is cached and, while the
 * table stays unchanged, found by its bytes.
 */
export class HeaderBlocks {
  readonly #decoder: HpackDecoder;
  readonly #methods: MethodTable;
  readonly #limits: H2Limits;
  readonly #cache = new Array<CachedBlock | undefined>(CACHE_SLOTS).fill(undefined);
  readonly #held: HeldBytes;
  /** The collected pieces of a block in several frames. */
  #collected: Buffer = EMPTY_BUFFER;
  #collectedBytes = 0;

  constructor(methods: MethodTable, limits: H2Limits, held: HeldBytes) {
    this.#methods = methods;
    this.#limits = limits;
    this.#held = held;
    this.#decoder = new HpackDecoder(limits.headerListBytesMax);
  }

  /**
   * Adds a piece of a block that continues in a CONTINUATION frame; false if the block is too long,
   * or the endpoint holds too many bytes. An empty piece takes nothing.
   */
  collect(bytes: Buffer, start: number, end: number): boolean {
    const needed = this.#collectedBytes + end - start;
    if (needed > this.#limits.headerBlockBytesMax) return false;
    if (needed > this.#collected.length) {
      const grown = Buffer.allocUnsafeSlow(Math.max(needed, 2 * this.#collected.length));
      this.#held.add(grown.length - this.#collected.length);
      this.#collected.copy(grown, 0, 0, this.#collectedBytes);
      this.#collected = grown;
      if (this.#held.total > this.#limits.heldBytesMax) return false;
    }
    bytes.copy(this.#collected, this.#collectedBytes, start, end);
    this.#collectedBytes = needed;
    return true;
  }

  /** The head of the collected block; undefined when it does not decode. */
  finishCollected(): RequestHead | undefined {
    const block = this.#collected;
    const length = this.#collectedBytes;
    this.discard();
    return this.#decode(block, 0, length);
  }

  /** Drops an incomplete block. */
  discard(): void {
    this.#held.add(-this.#collected.length);
    this.#collected = EMPTY_BUFFER;
    this.#collectedBytes = 0;
  }

  /** The head of a block in one piece; undefined if it does not decode. */
  decode(bytes: Buffer, start: number, end: number): RequestHead | undefined {
    const length = end - start;
    if (length > CACHED_BLOCK_BYTES_MAX) return this.#decode(bytes, start, end);
    const { table } = this.#decoder;
    const slot = slotOf(bytes, start, end);
    const cached = this.#cache[slot];
    if (
      cached !== undefined &&
      cached.version === table.version &&
      cached.bytes.length === length &&
      equals(cached.bytes, bytes, start)
    ) {
      return cached.head;
    }
    const { version } = table;
    const head = this.#decode(bytes, start, end);
    if (head !== undefined && table.version === version) {
      const copy = Uint8Array.prototype.slice.call(bytes, start, end);
      this.#cache[slot] = { bytes: copy, version, head };
    }
    return head;
  }

  #decode(bytes: Buffer, start: number, end: number): RequestHead | undefined {
    try {
      const fields = this.#decoder.decode(bytes, start, end);
      return readHead(fields, this.#decoder, this.#methods);
    } catch (error) {
      if (error instanceof HpackError) return undefined;
      throw error;
    }
  }
}

function slotOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = end - start;
  for (let position = start; position < end; position++) {
    hash = (Math.imul(hash, 31) + (bytes[position] ?? 0)) | 0;
  }
  return (hash ^ (hash >>> 8)) & (CACHE_SLOTS - 1);
}

function equals(expected: Uint8Array, bytes: Uint8Array, start: number): boolean {
  for (let index = 0; index < expected.length; index++) {
    if (expected[index] !== bytes[start + index]) return false;
  }
  return true;
}
