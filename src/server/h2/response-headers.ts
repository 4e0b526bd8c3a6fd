// SPDX-License-Identifier: Apache-2.0

import { STATIC_ENTRIES, TABLE_BYTES_MAX } from "../../api/http2/hpack/hpack-table.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Trailers } from "./call.ts";
import { percentEncode } from "./status.ts";

const INDEXED = 0x80;
const WITH_INDEXING = 0x40;
const SIZE_UPDATE = 0x20;
const INDEX_STATUS = 8;
const INDEX_CONTENT_TYPE = 31;
const CONTENT_TYPE = "application/grpc";

/** The size of a client's table that fits both of our entries; smaller ones are not used. */
const TABLE_BYTES_NEEDED = 256;

/**
 * Encodes response headers. The first response puts two fields that nearly every response has into
 * the client's dynamic table, so that later headers take two bytes and trailers one. All other
 * fields are sent literally and not indexed.
 */
export class ResponseHeaders {
  #started: Uint8Array = EMPTY_BYTES;
  #endedOk: Uint8Array = EMPTY_BYTES;
  /**
   * The number of entries that we have inserted into the client's table, and those of these two.
   */
  #inserted = 0;
  #contentTypeAt = 0;
  #statusOkAt = 0;
  /** The usable size of the client's table: the smallest that it has announced. */
  #tableBytes = TABLE_BYTES_MAX;
  /** The next block has to begin with that size, since the client has reduced it. */
  #sizeUpdateDue = false;

  /** The client announced the size of its table. */
  peerTableBytes(bytes: number): void {
    if (bytes >= this.#tableBytes) return;
    this.#tableBytes = bytes < TABLE_BYTES_NEEDED ? 0 : bytes;
    this.#sizeUpdateDue = true;
    this.#started = EMPTY_BYTES;
    this.#endedOk = EMPTY_BYTES;
  }

  get #indexing(): boolean {
    return this.#tableBytes > 0;
  }

  /** The block that starts a response with messages. It must be sent before any other block. */
  started(): Uint8Array {
    if (this.#started.length > 0) return this.#started;
    const isUpdate = this.#sizeUpdateDue;
    const block = this.#block();
    block.push(INDEXED | INDEX_STATUS);
    if (!this.#indexing) {
      putString(putInteger(block, 0, 4, INDEX_CONTENT_TYPE), CONTENT_TYPE);
    } else if (this.#contentTypeAt === 0) {
      putString(putInteger(block, WITH_INDEXING, 6, INDEX_CONTENT_TYPE), CONTENT_TYPE);
      this.#contentTypeAt = ++this.#inserted;
    } else {
      block.push(INDEXED | this.#indexOf(this.#contentTypeAt));
      if (this.#statusOkAt > 0 && !isUpdate) this.#started = Uint8Array.from(block);
    }
    return Uint8Array.from(block);
  }

  /** The trailers of a successful response. They must be sent before any other block. */
  endedOk(): Uint8Array {
    if (this.#endedOk.length > 0) return this.#endedOk;
    const isUpdate = this.#sizeUpdateDue;
    const block = this.#block();
    if (!this.#indexing) {
      putLiteral(block, "grpc-status", "0");
    } else if (this.#statusOkAt === 0) {
      block.push(WITH_INDEXING);
      putString(putString(block, "grpc-status"), "0");
      this.#statusOkAt = ++this.#inserted;
    } else {
      block.push(INDEXED | this.#indexOf(this.#statusOkAt));
      if (this.#contentTypeAt > 0 && !isUpdate) this.#endedOk = Uint8Array.from(block);
    }
    return Uint8Array.from(block);
  }

  /** Trailers of a response that has started and ends with an error. */
  trailers(code: number, message: string, extra: Trailers): Uint8Array {
    const block = this.#block();
    putStatus(block, code, message, extra);
    return Uint8Array.from(block);
  }

  /** Headers and trailers in one, for a response without messages. */
  trailersOnly(httpStatus: number, code: number, message: string, extra: Trailers): Uint8Array {
    const block = this.#block();
    if (httpStatus === 200) block.push(INDEXED | INDEX_STATUS);
    else putString(putInteger(block, 0, 4, INDEX_STATUS), String(httpStatus));
    putString(putInteger(block, 0, 4, INDEX_CONTENT_TYPE), CONTENT_TYPE);
    putStatus(block, code, message, extra);
    return Uint8Array.from(block);
  }

  /** The head of a plain HTTP answer. */
  plain(httpStatus: number, fields: Iterable<readonly [name: string, value: string]>): Uint8Array {
    const block = this.#block();
    if (httpStatus === 200) block.push(INDEXED | INDEX_STATUS);
    else putString(putInteger(block, 0, 4, INDEX_STATUS), String(httpStatus));
    for (const [name, value] of fields) putLiteral(block, name, value);
    return Uint8Array.from(block);
  }

  #block(): number[] {
    if (!this.#sizeUpdateDue) return [];
    this.#sizeUpdateDue = false;
    return putInteger([], SIZE_UPDATE, 5, this.#tableBytes);
  }

  #indexOf(insertion: number): number {
    return STATIC_ENTRIES + 1 + this.#inserted - insertion;
  }
}

function putStatus(block: number[], code: number, message: string, extra: Trailers): void {
  putLiteral(block, "grpc-status", String(code));
  putLiteral(block, "grpc-message", percentEncode(message));
  for (const [name, value] of extra) putLiteral(block, name, value);
}

function putLiteral(block: number[], name: string, value: string): void {
  block.push(0);
  putString(putString(block, name), value);
}

function putString(block: number[], text: string): number[] {
  putInteger(block, 0, 7, text.length);
  for (let index = 0; index < text.length; index++) block.push(text.charCodeAt(index) & 0xff);
  return block;
}

function putInteger(block: number[], pattern: number, bits: number, value: number): number[] {
  const mask = (1 << bits) - 1;
  if (value < mask) {
    block.push(pattern | value);
    return block;
  }
  block.push(pattern | mask);
  let rest = value - mask;
  while (rest >= 0x80) {
    block.push((rest & 0x7f) | 0x80);
    rest >>>= 7;
  }
  block.push(rest);
  return block;
}
