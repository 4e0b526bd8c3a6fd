// SPDX-License-Identifier: Apache-2.0
//
// The file `checksums` next to a store's data file. Numbers have 32 bits, in the machine's byte order.
//
//   header, in the first page   magic, number of the last acknowledged record, CRC-32C of both
//   records                     length in words, 1 if all pages have checksums, the state,
//                               runs of (first page, count, checksums), CRC-32C
//   zeros                       room for more records, so that a sync allocates nothing
//
// The first record has all pages, each later one those of one transaction. A record's CRC continues
// that of the record before it. When the room is used up, the file is replaced.
//
// The header is written after a record's sync, so it may lag. It tells a corrupt last record from
// one that a crash has torn.

import fs from "node:fs";
import { join } from "node:path";
import { crc32c } from "../../../base/crc32c.ts";
import { FILE_MODE } from "../../../base/file-modes.ts";
import { syncPath } from "../../../base/sync-path.ts";
import { errorCode } from "../../../base/system-error.ts";
import { PageChecksums } from "./checksums.ts";
import { CHECKSUM_FILE, PAGE_BYTES, STATE_BYTES } from "./format.ts";
import { metaOfState } from "./meta.ts";
import type { PageRun } from "./tree-page.ts";

/** A new format gets another magic number. */
const MAGIC = 0x78_73_75_32;
const WORD_BYTES = 4;
const HEADER_WORDS = 3;
const STATE_AT = 2;
const RUNS_AT = STATE_AT + STATE_BYTES / WORD_BYTES;
/** The room for records is as large as the first record, and at least this large. */
const ROOM_BYTES_MIN = 128 * 1024;

/** The checksums in a store's directory; undefined if the file is missing or corrupt. */
export function readChecksums(directory: string): PageChecksums | undefined {
  const words = wordsOf(join(directory, CHECKSUM_FILE));
  const acknowledged = words[1] ?? 0;
  if (Buffer.compare(bytesOf(words.subarray(0, HEADER_WORDS)), header(acknowledged)) !== 0) {
    return undefined;
  }
  const checksums = new PageChecksums();
  let records = 0;
  for (let at = PAGE_BYTES / WORD_BYTES, crc = 0; ; records++) {
    const record = words.subarray(at, at + (words[at] ?? 0));
    if (record.length <= RUNS_AT) break;
    crc = crc32c(bytesOf(record.subarray(0, -1)), crc);
    if (crc !== record.at(-1)) break;
    applyRecord(record, checksums);
    at += record.length;
  }
  return records > acknowledged ? checksums : undefined;
}

function wordsOf(path: string): Uint32Array {
  try {
    const bytes = fs.readFileSync(path);
    const words = new Uint32Array(Math.floor(bytes.length / WORD_BYTES));
    bytesOf(words).set(bytes.subarray(0, words.byteLength));
    return words;
  } catch (error) {
    if (errorCode(error) === "ENOENT") return new Uint32Array(0);
    throw error;
  }
}

function applyRecord(record: Uint32Array, checksums: PageChecksums): void {
  checksums.isComplete = record[1] === 1;
  checksums.state.set(bytesOf(record.subarray(STATE_AT, RUNS_AT)));
  for (let at = RUNS_AT; at < record.length - 1; ) {
    const first = record[at++] as number;
    const end = first + (record[at++] as number);
    for (let page = first; page < end; page++) checksums.set(page, record[at++] as number);
  }
}

/** A file with all checksums of the current state, and no room for more. */
export function encodeChecksums(checksums: PageChecksums): Uint8Array {
  const all = { first: 0, count: metaOfState(checksums.state).pages };
  const record = bytesOf(encodeRecord(checksums, [all], 0));
  const bytes = new Uint8Array(PAGE_BYTES + record.length);
  bytes.set(header(0));
  bytes.set(record, PAGE_BYTES);
  return bytes;
}

function encodeRecord(
  checksums: PageChecksums,
  runs: readonly PageRun[],
  previousCrc: number,
): Uint32Array {
  const record = new Uint32Array(runs.reduce((sum, { count }) => sum + 2 + count, RUNS_AT + 1));
  record[0] = record.length;
  record[1] = checksums.isComplete ? 1 : 0;
  bytesOf(record).set(checksums.state, STATE_AT * WORD_BYTES);
  let at = RUNS_AT;
  for (const { first, count } of runs) {
    record[at++] = first;
    record[at++] = count;
    for (let page = first; page < first + count; page++) record[at++] = checksums.checksumOf(page);
  }
  record[at] = crc32c(bytesOf(record.subarray(0, at)), previousCrc);
  return record;
}

function header(acknowledged: number): Uint8Array {
  const words = Uint32Array.of(MAGIC, acknowledged, 0);
  words[2] = crc32c(bytesOf(words.subarray(0, 2)));
  return bytesOf(words);
}

function bytesOf(words: Uint32Array): Uint8Array {
  return new Uint8Array(words.buffer, words.byteOffset, words.byteLength);
}

interface OpenFile {
  readonly descriptor: number;
  readonly sizeBytes: number;
  position: number;
  lastRecord: number;
  lastCrc: number;
}

/** Writes the file. It is unchanged until the first call, and each call returns when it is durable. */
export class ChecksumWriter {
  readonly #directory: string;
  readonly #checksums: PageChecksums;
  #file: OpenFile | undefined;

  constructor(directory: string, checksums: PageChecksums) {
    this.#directory = directory;
    this.#checksums = checksums;
  }

  /** Records the current state, with the pages whose checksums have changed. */
  append(runs: readonly PageRun[]): void {
    const file = this.#file;
    if (file === undefined) return this.rewrite();
    const record = encodeRecord(this.#checksums, runs, file.lastCrc);
    if (file.position + record.byteLength > file.sizeBytes) return this.rewrite();
    writeAll(file.descriptor, bytesOf(record), file.position);
    fs.fdatasyncSync(file.descriptor);
    file.position += record.byteLength;
    file.lastCrc = record.at(-1) as number;
    writeAll(file.descriptor, header(++file.lastRecord), 0);
  }

  /** Replaces the file by one with a single record. */
  rewrite(): void {
    const used = encodeChecksums(this.#checksums);
    const bytes = new Uint8Array(used.length + Math.max(used.length, ROOM_BYTES_MIN));
    bytes.set(used);
    const path = join(this.#directory, CHECKSUM_FILE);
    const temporary = `${path}.tmp`;
    this.close();
    try {
      this.#write(temporary, bytes, used.length);
      fs.renameSync(temporary, path);
    } catch (error) {
      this.close();
      fs.rmSync(temporary, { force: true });
      if (errorCode(error) !== "ENOSPC") throw error;
      // On a full disk the old file's blocks have to do. A crash now loses only the checksums.
      const sizeBytes = fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0;
      this.#write(path, bytes.subarray(0, Math.max(used.length, sizeBytes)), used.length);
    }
    syncPath(this.#directory);
  }

  #write(path: string, bytes: Uint8Array, position: number): void {
    const descriptor = fs.openSync(path, fs.constants.O_WRONLY | fs.constants.O_CREAT, FILE_MODE);
    const lastCrc = new Uint32Array(bytes.buffer, position - WORD_BYTES, 1)[0] as number;
    try {
      writeAll(descriptor, bytes, 0);
      fs.fdatasyncSync(descriptor);
    } catch (error) {
      fs.closeSync(descriptor);
      throw error;
    }
    this.#file = { descriptor, sizeBytes: bytes.length, position, lastRecord: 0, lastCrc };
  }

  close(): void {
    if (this.#file !== undefined) fs.closeSync(this.#file.descriptor);
    this.#file = undefined;
  }
}

function writeAll(descriptor: number, bytes: Uint8Array, position: number): void {
  for (let at = 0; at < bytes.length; ) {
    at += fs.writeSync(descriptor, bytes, at, bytes.length - at, position + at);
  }
}
