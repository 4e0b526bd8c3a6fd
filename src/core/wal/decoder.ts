// SPDX-License-Identifier: Apache-2.0
//
// Reads WAL records, and decides whether an invalid one is *torn* or *corrupt*.
//
// A crash can leave the last write incomplete. Nothing in that write was acknowledged, so a torn tail
// may be truncated. A record that changed after it was synced may have been acknowledged, so
// truncating it could lose writes, and the member must not start.
//
// Segments are preallocated with zeros, so a sector that never reached the disk reads as zeros. A
// record with a wrong checksum is therefore torn only if it is in the last segment, has a sector of
// zeros, and is not a complete record whose length field is wrong. For example, a record whose third
// sector is zero is torn, and the same record with one flipped bit is corrupt.

import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { DiskFile } from "../../base/contracts/disk.ts";
import { crc32c } from "../../base/crc32c.ts";
import { fromHalves } from "../../base/halves.ts";
import { WireReader } from "../../base/wire-reader.ts";
import { FIX_CORRUPTION, WalError, type WalErrorPosition } from "./errors.ts";
import { FRAME_HEADER_BYTES, paddingBytes, RecordType, SECTOR_BYTES } from "./format.ts";

/** Read size. Entries share memory with the bytes read, so each kept entry keeps this much. */
const WINDOW_BYTES = 1 << 20;

/**
 * The last record read, overwritten by the next. There is no object per record: opening a WAL reads
 * hundreds of thousands of them and keeps only the entries' data.
 */
export interface RecordCursor {
  readonly type: number;
  /** Offset of the frame in the segment. */
  readonly offset: number;
  /** The record's number in the segment, from 1. */
  readonly number: number;
  /** The data is [start, end) of `bytes`. */
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

/** Where to continue in a segment: the start of a frame, and the chained checksum before it. */
export interface DecoderPosition {
  readonly offset: number;
  readonly crc: number;
}

type Writable<T> = { -readonly [K in keyof T]: T[K] };

function isZero(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at] !== 0) return false;
  return true;
}

/** Reads the records of one segment in order and checks the checksum chain. */
export class SegmentDecoder {
  readonly #file: DiskFile;
  readonly #size: number;
  readonly #isLast: boolean;
  #window: Uint8Array = EMPTY_BYTES;
  #windowStart = 0;
  #offset: number;
  #crc: number;
  readonly #record: Writable<RecordCursor> = {
    type: 0,
    offset: 0,
    number: 0,
    bytes: EMPTY_BYTES,
    start: 0,
    end: 0,
  };
  /** The checksum in the current record; undefined if it has none. */
  #recordCrc: number | undefined;

  /** `crc` is the chained value at the end of the previous segment, 0 if there is none. */
  constructor(
    file: DiskFile,
    options: { readonly crc: number; readonly offset?: number; readonly isLast: boolean },
  ) {
    this.#offset = options.offset ?? 0;
    this.#file = file;
    this.#size = file.size();
    this.#isLast = options.isLast;
    this.#crc = options.crc;
  }

  /** The chained value after the last record that was read. */
  get crc(): number {
    return this.#crc;
  }

  /** The start of the next frame: after the last record, the end of the used part. */
  get offset(): number {
    return this.#offset;
  }

  /**
   * Returns the next record, or undefined at the end. Throws a `WalError` for a torn or corrupt
   * one.
   */
  next(): RecordCursor | undefined {
    const left = this.#size - this.#offset;
    if (left === 0) return undefined;
    if (left < FRAME_HEADER_BYTES) throw this.#torn("the file ends within the length of a record");
    const at = this.#load(this.#offset, FRAME_HEADER_BYTES);
    const low = this.#fixed32(at);
    const high = this.#fixed32(at + 4);
    if (low === 0 && high === 0) return this.#end();
    const recordBytes = fromHalves(high & 0xff_ffff, low);
    const padding = paddingBytes(recordBytes);
    if (high >>> 24 !== (padding === 0 ? 0 : 0x80 | padding)) {
      throw this.#corrupt(`a record of ${recordBytes} bytes must have ${padding} bytes of padding`);
    }
    const frameBytes = FRAME_HEADER_BYTES + recordBytes + padding;
    if (frameBytes > left) throw this.#overlong(frameBytes, frameBytes - padding);
    this.#readRecord(recordBytes, frameBytes);
    this.#offset += frameBytes;
    this.#record.number++;
    return this.#record;
  }

  #fixed32(at: number): number {
    const bytes = this.#window;
    const [a = 0, b = 0, c = 0, d = 0] = [bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]];
    return (a | (b << 8) | (c << 16) | (d << 24)) >>> 0;
  }

  #readRecord(recordBytes: number, frameBytes: number): void {
    const start = this.#load(this.#offset, frameBytes) + FRAME_HEADER_BYTES;
    try {
      this.#readFields(start, start + recordBytes);
    } catch (cause) {
      throw this.#tornOrCorrupt(frameBytes, "the record is invalid", cause);
    }
    const record = this.#record;
    const crc = this.#recordCrc;
    if (crc === undefined) throw this.#tornOrCorrupt(frameBytes, "the record has no checksum");
    if (this.#offset === 0 && record.type !== RecordType.crc) {
      throw this.#corrupt(`a WAL file must start with a checksum record, not type ${record.type}`);
    }
    if (record.type === RecordType.crc) {
      if (record.end !== record.start) throw this.#corrupt("a checksum record has data");
      if (this.#crc !== 0 && this.#crc !== crc) {
        throw this.#corrupt(`wrong initial checksum: expected ${this.#crc}, found ${crc}`);
      }
      this.#crc = crc;
      return;
    }
    const sum = crc32c(this.#window, this.#crc, record.start, record.end);
    if (sum !== crc)
      throw this.#tornOrCorrupt(frameBytes, `wrong checksum: expected ${crc}, found ${sum}`);
    this.#crc = sum;
  }

  #readFields(start: number, end: number): void {
    const record = this.#record;
    record.offset = this.#offset;
    record.bytes = this.#window;
    if (this.#readUsual(start, end)) return;
    const reader = new WireReader(this.#window, start, end);
    this.#recordCrc = undefined;
    record.type = 0;
    record.start = start;
    record.end = start;
    while (reader.position < end) {
      const tag = reader.uint32();
      if (tag === 0x08) record.type = reader.int64Number();
      else if (tag === 0x10) this.#recordCrc = reader.uint32();
      else if (tag === 0x1a) {
        record.end = reader.message();
        record.start = reader.position;
        reader.position = record.end;
      } else reader.skip(tag);
    }
  }

  /**
   * Reads a record with data in the form that every writer uses: type, checksum, data, nothing
   * else. False for others, which the slower general reader handles.
   */
  #readUsual(start: number, end: number): boolean {
    const bytes = this.#window;
    const type = bytes[start + 1] ?? 0;
    if (bytes[start] !== 0x08 || type >= 0x80 || bytes[start + 2] !== 0x10) return false;
    let at = start + 3;
    let crc = 0;
    let byte = 0x80;
    for (let shift = 0; byte >= 0x80 && shift < 35; shift += 7) {
      byte = bytes[at++] ?? 0;
      crc |= (byte & 0x7f) << shift;
    }
    if (byte >= 0x80 || bytes[at++] !== 0x1a) return false;
    let length = 0;
    byte = 0x80;
    for (let shift = 0; byte >= 0x80 && shift < 28; shift += 7) {
      byte = bytes[at++] ?? 0;
      length |= (byte & 0x7f) << shift;
    }
    if (byte >= 0x80 || at + length !== end) return false;
    const record = this.#record;
    record.type = type;
    record.start = at;
    record.end = end;
    this.#recordCrc = crc >>> 0;
    return true;
  }

  /**
   * A length of zero ends the segment. A sector reaches the disk completely or not at all, so the
   * rest of this one must be zero too, unless the length itself was changed.
   */
  #end(): undefined {
    const offset = this.#offset;
    const rest = Math.min(SECTOR_BYTES - (offset % SECTOR_BYTES), this.#size - offset);
    const start = this.#load(offset, rest);
    if (!isZero(this.#window, start, start + rest)) {
      throw this.#corrupt("a length of 0 must be followed by zeros up to the end of the sector");
    }
    return undefined;
  }

  /** A record that ends after the file: cut off by a crash, unless its length is wrong. */
  #overlong(frameBytes: number, unpaddedBytes: number): WalError {
    const left = this.#size - this.#offset;
    if (this.#hasWholeRecord(left)) {
      const problem =
        unpaddedBytes <= left
          ? "the file ends within the padding of a complete record"
          : `the record's length of ${frameBytes} is wrong: it is complete without`;
      return this.#corrupt(problem);
    }
    return this.#torn(`the record takes ${frameBytes} bytes, the file has ${left} left`);
  }

  #tornOrCorrupt(frameBytes: number, problem: string, cause?: unknown): WalError {
    if (this.#isLast && this.#hasZeroSector(frameBytes) && !this.#hasWholeRecord(frameBytes)) {
      return this.#torn(`${problem}, and one of its sectors is zero`, cause);
    }
    return this.#corrupt(problem, cause);
  }

  /** Whether a whole sector of the record is missing. */
  #hasZeroSector(frameBytes: number): boolean {
    const base = this.#load(this.#offset, frameBytes) - this.#offset;
    const end = this.#offset + frameBytes;
    let at = this.#offset + FRAME_HEADER_BYTES;
    while (at < end) {
      const next = Math.min(end, at - (at % SECTOR_BYTES) + SECTOR_BYTES);
      if (isZero(this.#window, base + at, base + next)) return true;
      at = next;
    }
    return false;
  }

  /**
   * Whether a record with a valid checksum starts here whose own fields end before the frame does.
   * Then nothing is missing, and a repair would discard the records after it: etcd does that, this
   * reader refuses.
   */
  #hasWholeRecord(frameBytes: number): boolean {
    const base = this.#load(this.#offset, frameBytes);
    const reader = new WireReader(this.#window, base + FRAME_HEADER_BYTES, base + frameBytes);
    try {
      if (reader.uint32() !== 0x08) return false;
      reader.int64Number();
      if (reader.uint32() !== 0x10) return false;
      const crc = reader.uint32();
      return reader.uint32() === 0x1a && crc32c(reader.bytes(), this.#crc) === crc;
    } catch {
      // Unparsable records are incomplete; the caller reports that as corruption of its own kind.
      return false;
    }
  }

  /** Reads [offset, offset + length) into the window; returns its position there. */
  #load(offset: number, length: number): number {
    const at = offset - this.#windowStart;
    if (at >= 0 && at + length <= this.#window.length) return at;
    const read = this.#file.read(offset, Math.max(length, WINDOW_BYTES));
    // Views of a plain array are cheaper to make than those of a Buffer.
    this.#window = new Uint8Array(read.buffer, read.byteOffset, read.byteLength);
    this.#windowStart = offset;
    if (this.#window.length < length) {
      throw this.#corrupt(`the file shrank while it was read: ${length} more bytes expected`);
    }
    return 0;
  }

  /**
   * Only the last segment may end in the middle of a record, and never in its first one, which is
   * durable before the segment gets its name.
   */
  #torn(problem: string, cause?: unknown): WalError {
    if (!this.#isLast || this.#offset === 0) return this.#corrupt(problem, cause);
    const place = this.#place();
    const fix = "the member truncates the record when it starts";
    return new WalError("torn", place, { problem, fix }, { cause });
  }

  /** The place of the next record. */
  #place(): WalErrorPosition {
    return { file: this.#file.path, offset: this.#offset, record: this.#record.number + 1 };
  }

  #corrupt(problem: string, cause?: unknown): WalError {
    return new WalError("corrupt", this.#place(), { problem, fix: FIX_CORRUPTION }, { cause });
  }
}
