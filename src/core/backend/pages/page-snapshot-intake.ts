// SPDX-License-Identifier: Apache-2.0

import type { CreateDigest, Digest } from "../../../base/contracts/digest.ts";
import type { DiskFile } from "../../../base/contracts/disk.ts";
import { BackendError } from "../backend.ts";
import { encodeChecksums } from "./checksum-file.ts";
import { ChecksumStream } from "./checksums.ts";
import { PAGE_BYTES } from "./format.ts";
import { newestMeta } from "./meta.ts";
import { RUN_HEAD_BYTES } from "./page-snapshot.ts";

/** A page snapshot on its way is followed by its SHA-256. */
export const PAGE_SNAPSHOT_HASH_BYTES = 32;

/** Writes the pages of a page snapshot, see `PageSnapshot`, into the file of a new store as they arrive. */
export class PageSnapshotIntake {
  readonly #file: DiskFile;
  readonly #digest: Digest;
  readonly #stream = new ChecksumStream();
  /** The beginning of a run, or after the last one the hash. */
  #head = new Uint8Array(RUN_HEAD_BYTES);
  #headBytes = 0;
  /** Where the run continues in the file, and what is missing of it. */
  #position = 0;
  #left = 0;
  /** Whether all pages are there. */
  #isWhole = false;

  constructor(file: DiskFile, createDigest: CreateDigest) {
    this.#file = file;
    this.#digest = createDigest();
  }

  /** Takes the next bytes, however they are cut. */
  take(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      at +=
        this.#left > 0 ? this.#takePages(bytes.subarray(at)) : this.#takeHead(bytes.subarray(at));
    }
  }

  #takePages(bytes: Uint8Array): number {
    const pages = bytes.subarray(0, this.#left);
    this.#file.write(pages, this.#position);
    this.#digest.update(pages);
    this.#stream.take(pages, this.#position);
    this.#position += pages.length;
    this.#left -= pages.length;
    return pages.length;
  }

  #takeHead(bytes: Uint8Array): number {
    const part = bytes.subarray(0, this.#head.length - this.#headBytes);
    if (part.length === 0) throw new BackendError("the page snapshot of the store is too long");
    this.#head.set(part, this.#headBytes);
    this.#headBytes += part.length;
    if (this.#headBytes === RUN_HEAD_BYTES && !this.#isWhole) this.#beginRun();
    return part.length;
  }

  #beginRun(): void {
    this.#digest.update(this.#head);
    const view = new DataView(this.#head.buffer);
    const [first, count] = [view.getUint32(0, true), view.getUint32(4, true)];
    this.#headBytes = 0;
    this.#position = first * PAGE_BYTES;
    this.#left = count * PAGE_BYTES;
    if (count > 0) return;
    this.#isWhole = true;
    this.#head = new Uint8Array(PAGE_SNAPSHOT_HASH_BYTES);
  }

  /** Throws a `BackendError` unless everything has arrived as it was sent. */
  finish(): void {
    if (!this.#isWhole || this.#headBytes < PAGE_SNAPSHOT_HASH_BYTES) {
      throw new BackendError("the page snapshot of the store is incomplete");
    }
    if (Buffer.compare(this.#digest.finish(), this.#head) === 0) return;
    throw new BackendError("the page snapshot of the store was corrupted in transit");
  }

  /** The contents of the new store's checksum file. Call it after `finish`. */
  checksumFile(): Uint8Array {
    return encodeChecksums(this.#stream.finish(newestMeta(this.#file).state));
  }
}
