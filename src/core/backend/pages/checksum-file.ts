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

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Disk, DiskFile } from "../../../base/contracts/disk.ts";
import { crc32c } from "../../../base/crc32c.ts";
import { FILE_MODE } from "../../../base/file-modes.ts";
import { errorCode } from "../../../base/system-error.ts";
import { SMALL_BLOCK_BYTES } from "../../../base/zero-blocks.ts";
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
  try {
    return decodeChecksums(readFileSync(join(directory, CHECKSUM_FILE)));
  } catch (error) {
    if (errorCode(error) === "ENOENT") return undefined;
    throw error;
  }
}

/** Undefined if the file's bytes are corrupt. */
export function decodeChecksums(bytes: Uint8Array): PageChecksums | undefined {
  const words = new Uint32Array(Math.floor(bytes.length / WORD_BYTES));
  bytesOf(words).set(bytes.subarray(0, words.byteLength));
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

function applyRecord(record: Uint32Array, checksums: PageChecksums): void {
  checksums.isComplete = record[1] === 1;
  checksums.state.set(bytesOf(record.subarray(STATE_AT, RUNS_AT)));
  for (let at = RUNS_AT; at < record.length - 1;) {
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
  readonly file: DiskFile;
  readonly sizeBytes: number;
  position: number;
  lastRecord: number;
  lastCrc: number;
}

/** Writes the file. It is unchanged until the first call, and each call returns when it is durable. */
export class ChecksumWriter {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #checksums: PageChecksums;
  #open: OpenFile | undefined;

  constructor(disk: Disk, directory: string, checksums: PageChecksums) {
    this.#disk = disk;
    this.#directory = directory;
    this.#checksums = checksums;
  }

  /** Records the current state, with the pages whose checksums have changed. */
  append(runs: readonly PageRun[]): void {
    const open = this.#open;
    if (open === undefined) return this.rewrite();
    const record = encodeRecord(this.#checksums, runs, open.lastCrc);
    if (open.position + record.byteLength > open.sizeBytes) return this.rewrite();
    open.file.write(bytesOf(record), open.position);
    open.file.datasyncNow();
    open.position += record.byteLength;
    open.lastCrc = record.at(-1) as number;
    open.file.write(header(++open.lastRecord), 0);
  }

  /** Replaces the file by one with a single record. */
  rewrite(): void {
    const used = encodeChecksums(this.#checksums);
    const bytes = new Uint8Array(used.length + Math.max(used.length, ROOM_BYTES_MIN));
    bytes.set(used);
    const path = join(this.#directory, CHECKSUM_FILE);
    const temporary = `${path}.tmp`;
    const disk = this.#disk;
    this.close();
    try {
      this.#write(disk.open(temporary, "create", FILE_MODE), bytes, used.length);
      disk.rename(temporary, path);
    } catch (error) {
      this.close();
      disk.removeTree(temporary);
      if (errorCode(error) !== "ENOSPC") throw error;
      const sizeBytes = disk.stat(path)?.size ?? 0;
      // On a full disk the old file's blocks have to do. A crash now loses only the checksums.
      const fitting = bytes.subarray(0, Math.max(used.length, sizeBytes));
      this.#write(
        disk.open(path, sizeBytes === 0 ? "create" : "write", FILE_MODE),
        fitting,
        used.length,
      );
    }
    disk.syncDirectory(this.#directory);
  }

  #write(file: DiskFile, bytes: Uint8Array, position: number): void {
    const lastCrc = new Uint32Array(bytes.buffer, position - WORD_BYTES, 1)[0] as number;
    try {
      // The header and the room are overwritten in small parts.
      for (let at = 0; at < bytes.length; at += SMALL_BLOCK_BYTES)
        file.write(bytes.subarray(at, at + SMALL_BLOCK_BYTES), at);
      file.datasyncNow();
    } catch (error) {
      file.close();
      throw error;
    }
    this.#open = { file, sizeBytes: bytes.length, position, lastRecord: 0, lastCrc };
  }

  close(): void {
    this.#open?.file.close();
    this.#open = undefined;
  }
}
