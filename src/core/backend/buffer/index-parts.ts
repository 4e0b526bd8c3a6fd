// SPDX-License-Identifier: Apache-2.0
//
// Splits a large flush of the index into key ranges, so that the writer thread holds a copy of only
// one of them at a time.

import { compareSlices } from "../../../base/binary-string.ts";
import { compareBytes } from "../../../base/bytes.ts";
import { HEADER_BYTES, type OperationLog, visitOperations } from "./operation-log.ts";
import type { PackedOperations } from "./packed-operations.ts";
import type { RowPosition } from "./sorted-operations.ts";

export const PART_BYTES = 16 * 1024 * 1024;
/** Each part is one pass over the operations' headers. */
const PARTS_MAX = 32;
const SAMPLES_PER_PART = 64;

export class IndexParts {
  /** The first row of each part but the first. */
  readonly bounds: RowPosition[] = [];
  readonly #log: OperationLog;
  /** For each chunk, the part of each of its operations. */
  readonly #parts: Uint8Array[] = [];

  /** Chooses the bounds from a sample. Yields after each chunk of the log. */
  static *of(log: OperationLog, partBytes = PART_BYTES): Generator<void, IndexParts> {
    const result = new IndexParts(log);
    const count = Math.min(PARTS_MAX, Math.ceil(log.bytes / partBytes));
    const gap = log.bytes / (count * SAMPLES_PER_PART);
    const samples: RowPosition[] = [];
    let bytes = 0;
    for (let chunk = 0; count > 1 && chunk < log.chunkCount; chunk++) {
      visitOperations([log.chunk(chunk)], (table, _isPut, buffer, keyStart, keyEnd, valueEnd) => {
        bytes += HEADER_BYTES + valueEnd - keyStart;
        if (bytes < gap * (samples.length + 1)) return;
        samples.push({ table, key: new Uint8Array(buffer.subarray(keyStart, keyEnd)) });
      });
      yield;
    }
    samples.sort((a, b) => a.table - b.table || compareBytes(a.key, b.key));
    // Superseded operations are not sampled, and need no part.
    const parts = Math.ceil(samples.length / SAMPLES_PER_PART);
    for (let part = 1; part < parts; part++) {
      result.bounds.push(samples[Math.floor((part * samples.length) / parts)] as RowPosition);
    }
    return result;
  }

  private constructor(log: OperationLog) {
    this.#log = log;
  }

  /** A copy of the operations of one chunk that belong to a part. */
  pack(chunk: number, part: number): PackedOperations {
    const source = this.#log.chunk(chunk);
    this.#parts[chunk] ??= this.#classify(source);
    const parts = this.#parts[chunk];
    const runs: number[] = [];
    let usedBytes = 0;
    let at = 0;
    visitOperations([source], (_table, _isPut, _buffer, keyStart, _keyEnd, valueEnd) => {
      if (parts[at++] !== part) return;
      const start = keyStart - HEADER_BYTES;
      const end = (valueEnd + 3) & ~3;
      if (runs.at(-1) === start) runs[runs.length - 1] = end;
      else runs.push(start, end);
      usedBytes += end - start;
    });
    const target = new Uint8Array(usedBytes);
    for (let run = 0, to = 0; run < runs.length; run += 2) {
      const bytes = source.subarray(runs[run], runs[run + 1]);
      target.set(bytes, to);
      to += bytes.length;
    }
    return { memory: target.buffer, usedBytes };
  }

  #classify(source: Uint8Array): Uint8Array {
    const parts: number[] = [];
    visitOperations([source], (table, _isPut, buffer, keyStart, keyEnd) => {
      let low = 0;
      for (let high = this.bounds.length; low < high;) {
        const middle = (low + high) >>> 1;
        const { table: other, key } = this.bounds[middle] as RowPosition;
        const order = table - other || compareSlices(buffer, keyStart, keyEnd, key, 0, key.length);
        if (order < 0) high = middle;
        else low = middle + 1;
      }
      parts.push(low);
    });
    return new Uint8Array(parts);
  }
}
