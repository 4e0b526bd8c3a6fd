// SPDX-License-Identifier: Apache-2.0

import { putUint32 } from "../../api/http2/frames.ts";
import { copySlice, EMPTY_BUFFER } from "../../base/bytes.ts";
import { bufferView, freeBytes } from "../../base/free-bytes.ts";

/** Small pieces share chunks of at most this size. */
const SHARED_CHUNK_BYTES_MAX = 16 * 1024;

/**
 * Waiting bytes, first in, first out. Pieces are copied and small ones share chunks, so that a
 * queue of many tiny pieces takes hardly more memory than its bytes. A new chunk is as large as the
 * bytes already waiting, so that a short queue stays small.
 */
export class ByteQueue {
  /** Bytes in the queue. */
  bytes = 0;
  readonly #chunks: Buffer[] = [];
  /** Memory that belongs to the queue. */
  readonly #given = new Set<ArrayBufferLike>();
  /** The start of the first chunk's bytes. */
  #start = 0;
  /** The end of the last chunk's bytes; earlier chunks are full. */
  #end = 0;

  /** Copies `source[from, to)` to the end. */
  append(source: Uint8Array, from: number, to: number): void {
    if (to <= from) return;
    const chunk = this.#room(to - from);
    copySlice(source, from, to, chunk, this.#end);
    this.#grew(to - from);
  }

  /** Appends a piece without a copy; it must not change any more. */
  appendOwned(piece: Uint8Array): void {
    const { buffer, byteOffset, length } = piece;
    if (length === 0) return;
    this.#trimLast();
    this.#chunks.push(bufferView(buffer, byteOffset, length));
    this.#end = 0;
    this.#grew(length);
  }

  /** Appends a piece whose memory the queue takes over, and frees after sending. */
  appendGiven(piece: Uint8Array): void {
    if (piece.length > 0) this.#given.add(piece.buffer);
    this.appendOwned(piece);
  }

  /** Drops everything. */
  clear(): void {
    while (this.#chunks.length > 0) this.#shift();
    this.#start = 0;
    this.bytes = 0;
  }

  #shift(): void {
    const chunk = this.#chunks.shift();
    if (chunk !== undefined && this.#given.delete(chunk.buffer)) freeBytes(chunk);
  }

  /** Appends gRPC's prefix for a plain message of this length. */
  appendPrefix(messageLength: number): void {
    const chunk = this.#room(5);
    chunk[this.#end] = 0;
    putUint32(chunk, this.#end + 1, messageLength);
    this.#grew(5);
  }

  /** Moves `count` bytes, which must be there, from the front to `target`. */
  take(target: Buffer, at: number, count: number): void {
    let position = at;
    let left = count;
    while (left > 0) {
      const chunk = this.#chunks[0];
      if (chunk === undefined) return;
      const end = this.#chunks.length === 1 ? this.#end : chunk.length;
      const copied = chunk.copy(target, position, this.#start, Math.min(end, this.#start + left));
      position += copied;
      left -= copied;
      this.#start += copied;
      if (this.#start < end) break;
      this.#shift();
      this.#start = 0;
    }
    this.bytes -= count - left;
  }

  /** The first contiguous bytes, in place: valid until they are skipped. */
  front(): Buffer {
    const chunk = this.#chunks[0];
    if (chunk === undefined) return EMPTY_BUFFER;
    return chunk.subarray(this.#start, this.#chunks.length === 1 ? this.#end : chunk.length);
  }

  /** Drops `count` bytes that `front` returned. */
  skip(count: number): void {
    const chunk = this.#chunks[0];
    if (chunk === undefined) return;
    this.#start += count;
    this.bytes -= count;
    if (this.#start < (this.#chunks.length === 1 ? this.#end : chunk.length)) return;
    this.#shift();
    this.#start = 0;
  }

  /** The chunk with room for `count` bytes at `#end`. */
  #room(count: number): Buffer {
    const last = this.#chunks.at(-1);
    if (last !== undefined && last.length - this.#end >= count) return last;
    this.#trimLast();
    const chunk = Buffer.allocUnsafe(Math.max(count, Math.min(SHARED_CHUNK_BYTES_MAX, this.bytes)));
    this.#chunks.push(chunk);
    this.#end = 0;
    return chunk;
  }

  #trimLast(): void {
    const last = this.#chunks.at(-1);
    if (last === undefined || last.length === this.#end) return;
    this.#chunks[this.#chunks.length - 1] = last.subarray(0, this.#end);
  }

  #grew(count: number): void {
    this.#end += count;
    this.bytes += count;
  }
}
