// SPDX-License-Identifier: Apache-2.0

/** Takes the bytes [start, end), which are valid during the call. */
export type BytesSink = (bytes: Uint8Array, start: number, end: number) => void;

const CR = 0x0d;
const LF = 0x0a;
const SEMICOLON = 0x3b;
/** Go's limit for the line with a chunk's size and extensions. */
const LINE_BYTES_MAX = 4096;

/** Bytes that are not in HTTP's chunked encoding. */
export class ChunkError extends Error {
  override readonly name = "ChunkError";
}

/** Decodes the chunked body of an HTTP response as it arrives, without a copy. */
export class ChunkedBody {
  readonly #sink: BytesSink;
  #state: "size" | "extension" | "data" | "dataEnd" | "ended" = "size";
  /** The chunk's size, and then what remains of its data. */
  #left = 0;
  #digits = 0;
  /** Bytes since the data of the previous chunk. */
  #lineBytes = 0;

  constructor(sink: BytesSink) {
    this.#sink = sink;
  }

  /** False once the body has ended. After a `ChunkError` the body cannot be used any more. */
  push(bytes: Uint8Array, start: number, end: number): boolean {
    for (let at = start; at < end && this.#state !== "ended";) {
      if (this.#state !== "data") {
        this.#readFraming(bytes[at++] as number);
        continue;
      }
      const count = Math.min(this.#left, end - at);
      this.#left -= count;
      if (this.#left === 0) this.#state = "dataEnd";
      this.#sink(bytes, at, at + count);
      at += count;
    }
    return this.#state !== "ended";
  }

  #readFraming(byte: number): void {
    if (++this.#lineBytes > LINE_BYTES_MAX) throw new ChunkError("a chunk's header is too long");
    if (byte === LF) this.#endLine();
    else if (byte === CR || this.#state === "extension") return;
    else if (this.#state === "dataEnd") throw new ChunkError("a chunk is longer than its size");
    else if (byte === SEMICOLON) this.#state = "extension";
    else {
      this.#left = this.#left * 16 + hexValue(byte);
      this.#digits++;
    }
  }

  #endLine(): void {
    if (this.#state === "dataEnd") {
      this.#state = "size";
      return;
    }
    if (this.#digits === 0 || !Number.isSafeInteger(this.#left)) {
      throw new ChunkError("a chunk has no valid size");
    }
    this.#state = this.#left === 0 ? "ended" : "data";
    this.#digits = 0;
    this.#lineBytes = 0;
  }
}

/** NaN for a character that is not a hexadecimal digit. */
function hexValue(byte: number): number {
  if (byte >= 0x30 && byte <= 0x39) return byte - 0x30;
  const lower = byte | 0x20;
  return lower >= 0x61 && lower <= 0x66 ? lower - 0x57 : Number.NaN;
}
