// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../error-text.ts";
import { errorCode } from "../system-error.ts";

/**
 * A copy of the store is synced after this many written bytes. The WAL's fsync waits for whatever
 * the disk has queued, and the kernel would otherwise gather gigabytes.
 */
export const UNSYNCED_BYTES_MAX = 32 * 1024 * 1024;

export interface DiskStat {
  readonly size: number;
  readonly isDirectory: boolean;
  readonly mode: number;
  /** The time of the last write, if the disk keeps it. */
  readonly modifiedMs?: number;
  /** Stays the same while the file is written or renamed, and is another for a copy of it. */
  readonly fileId?: string;
}

/** A few bytes for the start of another open file of the same disk. */
export interface Receipt {
  readonly file: DiskFile;
  readonly bytes: Uint8Array;
}

/** How `commit` writes. */
export interface CommitOptions {
  /** Zeros to write behind the bytes: later writes there need no new disk blocks. */
  readonly zeros: number;
  /** Whether everything written so far has to be durable. */
  readonly isDurable: boolean;
  /** How long the caller may be kept waiting, in milliseconds. */
  readonly patienceMs: number;
  /** Gets the duration of the sync alone: the result arrives later, when the event loop is free. */
  readonly synced?: ((durationMs: number) => void) | undefined;
  /** Written after the sync and before the result, and not synced itself. */
  readonly receipt?: Receipt | undefined;
}

/**
 * An open file. Writes go to the operating system's cache, and a power failure loses them until
 * `datasync` has resolved. Every failure throws or rejects with a `DiskError` with path, operation
 * and cause.
 */
export interface DiskFile {
  readonly path: string;
  /** Reads up to `length` bytes from `position`; shorter at the end of the file. */
  read(position: number, length: number): Uint8Array;
  /** Reads from `position` into the caller's memory: fills `target` from its start and returns the count. */
  readInto(target: Uint8Array, position: number): number;
  /** Writes all of `bytes` at `position`, extending the file where needed. */
  write(bytes: Uint8Array, position: number): void;
  /** A `write` that does not block the caller. The bytes must stay unchanged until it resolves. */
  writeAsync(bytes: Uint8Array, position: number): Promise<void>;
  /** Makes the data durable (fdatasync). After a rejection nothing more may be acknowledged. */
  datasync(): Promise<void>;
  /** A blocking `datasync`: cheaper than switching threads if nothing else is waiting. */
  datasyncNow(): void;
  /**
   * Writes and syncs in a thread of its own, one order at a time, so that the caller never waits long
   * for a disk that stands still. Done on the spot, if that took no longer than the caller's
   * patience; else the result is a promise. It is the time of the write alone, in milliseconds.
   */
  commit(bytes: Uint8Array, position: number, options: CommitOptions): number | Promise<number>;
  /** Sets the length; added bytes read as zeros and need not occupy disk space. */
  truncate(size: number): void;
  /**
   * Writes zeros over [position, position + length) in the background, so that later writes there
   * need no new disk blocks. Nothing else may write to that range until the promise settles.
   */
  fillZeros(position: number, length: number): Promise<void>;
  size(): number;
  /** Until `close`, keeps etcd from opening this file as a WAL segment, where the platform can. */
  lock?(): void;
  /** Takes effect once the operations in flight have settled; later calls are an error. */
  close(): void;
  /** Closes the file at the end of a `using` block. */
  [Symbol.dispose](): void;
}

export type OpenMode = "read" | "write" | "create" | "create-exclusive";

/** The disk. Paths are absolute. Metadata changes are durable after `syncDirectory`. */
export interface Disk {
  /** `write` opens an existing file for reading and writing; `create` creates or truncates one. */
  open(path: string, mode: OpenMode, permissions?: number): DiskFile;
  stat(path: string): DiskStat | undefined;
  /** Names in the directory, sorted bytewise; empty if it does not exist. */
  list(path: string): string[];
  /** Creates the directory and its missing parents; an existing one is unchanged. */
  makeDirectory(path: string, permissions: number): void;
  /** Replaces `to` if it exists. */
  rename(from: string, to: string): void;
  removeFile(path: string): void;
  /** Removes a file in the background: freeing the blocks of a large file takes tens of ms. */
  removeFileAsync(path: string): Promise<void>;
  /** Removes a file or a directory with its contents; a missing one is not an error. */
  removeTree(path: string): void;
  /** Makes the directory's entries durable, blocking. */
  syncDirectory(path: string): void;
  /** Makes the directory's entries durable, in the background. */
  syncDirectoryAsync(path: string): Promise<void>;
}

/** An error of the disk, with the operation, the path and the cause. */
export class DiskError extends Error {
  readonly operation: string;
  readonly path: string;
  /** The operating system's code, such as ENOSPC or EACCES; undefined if there is none. */
  readonly code: string | undefined;
  constructor(operation: string, path: string, cause: unknown) {
    const text = errorText(cause);
    super(`${operation} ${path}: ${text}`, { cause });
    this.name = "DiskError";
    this.operation = operation;
    this.path = path;
    this.code = errorCode(cause);
  }
}
