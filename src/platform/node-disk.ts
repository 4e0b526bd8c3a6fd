// SPDX-License-Identifier: Apache-2.0
//
// The disk, through Node. Appends are written from the calling thread: a write into the page cache
// costs 2 to 5 µs, a hop to the thread pool four times that. Measured on ext4, 2 cores, 8 kB
// appends each followed by fdatasync, median of 400 in turn:
//
//   file                              blocking   thread pool
//   grows with every append             164 µs        192 µs
//   extended with ftruncate             116 µs        140 µs
//   filled with zeros beforehand         77 µs        100 µs
//
// Hence `datasyncNow` beside `datasync`, and `fillZeros`. After `fallocate`, a sync still writes metadata.

import fs from "node:fs";
import {
  type CommitOptions,
  type Disk,
  DiskError,
  type DiskFile,
  type DiskStat,
  type OpenMode,
  type Receipt,
} from "../base/contracts/disk.ts";
import { FILE_MODE } from "../base/file-modes.ts";
import { invariant } from "../base/invariant.ts";
import { syncPath, syncPathAsync } from "../base/sync-path.ts";
import { ZeroBlocks } from "../base/zero-blocks.ts";
import { lockAsEtcd } from "./foreign-lock.ts";
import { makeDirectories } from "./make-directories.ts";
import { type WriteJob, WriteThread } from "./write-thread.ts";

/** The largest write of `fillZeros`; also the size of the shared block of zeros. */
const ZEROS_BYTES = 1 << 20;

const OPEN_FLAGS: Readonly<Record<OpenMode, string>> = {
  read: "r",
  write: "r+",
  create: "w+",
  "create-exclusive": "wx+",
};

function attempt<T>(operation: string, path: string, action: () => T): T {
  try {
    return action();
  } catch (cause) {
    throw new DiskError(operation, path, cause);
  }
}

function isMissing(error: unknown): boolean {
  return error instanceof DiskError && error.code === "ENOENT";
}

/** What the files of one disk have in common. */
interface OpenOptions {
  readonly zeros: () => Buffer;
  readonly neverSyncs: boolean;
  readonly thread: WriteThread;
}

class NodeFile implements DiskFile {
  readonly path: string;
  readonly #descriptor: number;
  readonly #zeros: () => Buffer;
  readonly #zeroBlocks = new ZeroBlocks(() => performance.now());
  /**
   * Operations in the thread pool: the descriptor must stay open until they end, or they could hit
   * another file.
   */
  #inFlight = 0;
  #closed = false;

  readonly #neverSyncs: boolean;
  readonly #thread: WriteThread;

  constructor(path: string, descriptor: number, shared: OpenOptions) {
    this.path = path;
    this.#descriptor = descriptor;
    this.#zeros = shared.zeros;
    this.#neverSyncs = shared.neverSyncs;
    this.#thread = shared.thread;
  }

  #open(operation: string): number {
    invariant(!this.#closed, `${operation} on a closed file: ${this.path}`);
    return this.#descriptor;
  }

  read(position: number, length: number): Uint8Array {
    const descriptor = this.#open("read");
    return attempt("read", this.path, () => {
      const size = Math.max(0, Math.min(length, fs.fstatSync(descriptor).size - position));
      const bytes = Buffer.allocUnsafeSlow(size);
      let done = 0;
      while (done < size) {
        const count = fs.readSync(descriptor, bytes, done, size - done, position + done);
        if (count === 0) break;
        done += count;
      }
      return done === size ? bytes : bytes.subarray(0, done);
    });
  }

  readInto(target: Uint8Array, position: number): number {
    const descriptor = this.#open("read");
    try {
      let done = 0;
      while (done < target.length) {
        const left = target.length - done;
        const count = fs.readSync(descriptor, target, done, left, position + done);
        if (count === 0) break;
        done += count;
      }
      return done;
    } catch (cause) {
      throw new DiskError("read", this.path, cause);
    }
  }

  write(bytes: Uint8Array, position: number): void {
    const descriptor = this.#open("write");
    try {
      let done = 0;
      while (done < bytes.length) {
        done += fs.writeSync(descriptor, bytes, done, bytes.length - done, position + done);
      }
    } catch (cause) {
      throw new DiskError("write", this.path, cause);
    }
  }

  async writeAsync(bytes: Uint8Array, position: number): Promise<void> {
    for (let at = 0; at < bytes.length;) {
      const descriptor = this.#open("write");
      await this.#aside("write", (done) => {
        fs.write(descriptor, bytes, at, bytes.length - at, position + at, (error, count) => {
          at += count;
          done(error);
        });
      });
    }
  }

  datasync(): Promise<void> {
    const descriptor = this.#open("fdatasync");
    if (this.#neverSyncs) return Promise.resolve();
    return this.#aside("fdatasync", (done) => fs.fdatasync(descriptor, done));
  }

  datasyncNow(): void {
    const descriptor = this.#open("fdatasync");
    if (this.#neverSyncs) return;
    attempt("fdatasync", this.path, () => fs.fdatasyncSync(descriptor));
  }

  commit(bytes: Uint8Array, position: number, options: CommitOptions): number | Promise<number> {
    const descriptor = this.#open("commit");
    const { zeros, patienceMs, synced } = options;
    const isDurable = options.isDurable && !this.#neverSyncs;
    const receipt = options.receipt && NodeFile.#withDescriptor(options.receipt);
    this.#thread.use(this);
    const failed = (cause: unknown): never => {
      throw new DiskError(isDurable ? "write and fdatasync" : "write", this.path, cause);
    };
    try {
      const order = { descriptor, bytes, position, zeros, isDurable, synced, receipt };
      const result = this.#thread.run(order, patienceMs);
      if (typeof result === "number") return result;
      this.#inFlight++;
      return result.catch(failed).finally(() => this.#settled());
    } catch (cause) {
      return failed(cause);
    }
  }

  static #withDescriptor({ file, bytes }: Receipt): WriteJob["receipt"] {
    invariant(file instanceof NodeFile, "a receipt goes to a file of the same disk");
    return { descriptor: file.#open("write"), bytes };
  }

  truncate(size: number): void {
    const descriptor = this.#open("truncate");
    attempt("truncate", this.path, () => fs.ftruncateSync(descriptor, size));
  }

  async fillZeros(position: number, length: number): Promise<void> {
    for (const { at, bytes } of this.#zeroBlocks.of(position, length))
      await this.#writeZeros(at, at + bytes);
  }

  async #writeZeros(position: number, end: number): Promise<void> {
    for (let at = position; at < end;) {
      // After a close between two writes, the descriptor may be another file's.
      const descriptor = this.#open("fill");
      const size = Math.min(ZEROS_BYTES, end - at);
      await this.#aside("fill", (done) => {
        fs.write(descriptor, this.#zeros(), 0, size, at, (error, count) => {
          at += count;
          done(error);
        });
      });
    }
  }

  #aside(operation: string, start: (done: (error: Error | null) => void) => void): Promise<void> {
    this.#inFlight++;
    return new Promise((resolve, reject) => {
      start((error) => {
        this.#settled();
        if (error === null) resolve();
        else reject(new DiskError(operation, this.path, error));
      });
    });
  }

  #settled(): void {
    this.#inFlight--;
    if (this.#closed && this.#inFlight === 0) this.#release();
  }

  lock(): void {
    lockAsEtcd(this.#open("stat"));
  }

  size(): number {
    const descriptor = this.#open("stat");
    return attempt("stat", this.path, () => fs.fstatSync(descriptor).size);
  }

  close(): void {
    this.#open("close");
    this.#closed = true;
    if (this.#inFlight === 0) this.#release();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #release(): void {
    this.#thread.leave(this);
    attempt("close", this.path, () => fs.closeSync(this.#descriptor));
  }
}

/** The real file system as a `Disk`. */
export class NodeDisk implements Disk {
  #zeroBlock: Buffer | undefined;
  readonly #shared: OpenOptions;

  /** With `neverSyncs` the system decides when data reaches the disk: a power failure loses it. */
  constructor({ neverSyncs = false }: { readonly neverSyncs?: boolean } = {}) {
    this.#shared = { zeros: () => this.#zeros(), neverSyncs, thread: new WriteThread() };
  }

  /** Lets the WAL's thread start while the store opens, and not only at the first write. */
  prepareWrites(): void {
    this.#shared.thread.prepare();
  }

  #zeros(): Buffer {
    this.#zeroBlock ??= Buffer.alloc(ZEROS_BYTES);
    return this.#zeroBlock;
  }

  open(path: string, mode: OpenMode, permissions = FILE_MODE): DiskFile {
    const descriptor = attempt("open", path, () =>
      fs.openSync(path, OPEN_FLAGS[mode], permissions),
    );
    return new NodeFile(path, descriptor, this.#shared);
  }

  stat(path: string): DiskStat | undefined {
    const found = attempt("stat", path, () => fs.statSync(path, { throwIfNoEntry: false }));
    if (found === undefined) return undefined;
    const { size, mode, mtimeMs: modifiedMs } = found;
    // A copy that replaces a deleted file often gets its inode number, but not its time of birth.
    const fileId = `${found.ino} ${found.birthtimeMs}`;
    return { size, isDirectory: found.isDirectory(), mode: mode & 0o7777, modifiedMs, fileId };
  }

  list(path: string): string[] {
    try {
      const names = attempt("list", path, () => fs.readdirSync(path));
      return names.sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
    } catch (error) {
      if (isMissing(error)) return [];
      throw error;
    }
  }

  makeDirectory(path: string, permissions: number): void {
    attempt("mkdir", path, () => makeDirectories(path, permissions));
  }

  rename(from: string, to: string): void {
    attempt("rename", from, () => fs.renameSync(from, to));
  }

  removeFile(path: string): void {
    attempt("unlink", path, () => fs.unlinkSync(path));
  }

  async removeFileAsync(path: string): Promise<void> {
    try {
      await fs.promises.unlink(path);
    } catch (cause) {
      throw new DiskError("unlink", path, cause);
    }
  }

  removeTree(path: string): void {
    attempt("remove", path, () => fs.rmSync(path, { recursive: true, force: true }));
  }

  syncDirectory(path: string): void {
    if (this.#shared.neverSyncs) return;
    attempt("fsync", path, () => syncPath(path));
  }

  async syncDirectoryAsync(path: string): Promise<void> {
    if (this.#shared.neverSyncs) return;
    try {
      await syncPathAsync(path);
    } catch (cause) {
      throw new DiskError("fsync", path, cause);
    }
  }
}
