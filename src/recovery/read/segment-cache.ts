// SPDX-License-Identifier: Apache-2.0

import { basename } from "node:path";
import { isBucketUrl } from "../../base/bucket-url.ts";
import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { decodeSegment, type SegmentBody, SegmentError } from "../../core/archive/index.ts";
import { BucketFailure } from "../../member/conversion/errors.ts";
import { BucketError } from "../../platform/s3-error.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { ENCRYPTED_SUFFIX, type SegmentFile } from "../files/index.ts";
import { plainBytes } from "./decryption.ts";

/** Segments of a bucket that are requested before they are needed. Each has up to about 8 MiB. */
const READ_AHEAD = 8;

/** Reads each segment of a replay once, and holds it until the replay has passed it. */
export class SegmentCache {
  readonly #disk: Disk;
  readonly #segments: readonly SegmentFile[];
  #positions: ReadonlyMap<SegmentFile, number> | undefined;
  readonly #identities: readonly string[];
  readonly #bodies = new Map<SegmentFile, Promise<SegmentBody | string>>();

  /** @param segments by their first index */
  constructor(disk: Disk, segments: readonly SegmentFile[], identities: readonly string[]) {
    this.#disk = disk;
    this.#segments = segments;
    this.#identities = identities;
  }

  /** The contents of a segment, or why it is unusable. */
  read(file: SegmentFile): Promise<SegmentBody | string> {
    const body = this.#start(file);
    if (!isBucketUrl(file.path)) return body;
    this.#positions ??= new Map(this.#segments.map((each, at) => [each, at]));
    const next = (this.#positions.get(file) ?? -1) + 1;
    // A failed download is reported when its segment is read.
    for (const ahead of this.#segments.slice(next, next + READ_AHEAD))
      this.#start(ahead).catch(() => {});
    return body;
  }

  /** Like `read`, for a segment that a restore can do without: it may be in cold storage, or have expired. */
  readOptional(file: SegmentFile): Promise<SegmentBody | string> {
    return this.read(file).catch((error: Error) => {
      if (error.cause instanceof BucketError && error.cause.isRejected) return error.message;
      throw error;
    });
  }

  dropBefore(index: number): void {
    for (const file of this.#bodies.keys()) if (file.lastIndex <= index) this.#bodies.delete(file);
  }

  #start(file: SegmentFile): Promise<SegmentBody | string> {
    return this.#bodies.getOrInsertComputed(file, () => this.#decode(file));
  }

  async #decode({ path }: SegmentFile): Promise<SegmentBody | string> {
    try {
      const chunks: Uint8Array[] = [];
      for await (const chunk of plainBytes(this.#disk, path, this.#identities)) chunks.push(chunk);
      return decodeSegment(basename(path, ENCRYPTED_SUFFIX), Buffer.concat(chunks), createSha256);
    } catch (error) {
      if (error instanceof BucketFailure) throw error;
      if (error instanceof SegmentError) return `${path} is corrupt: ${error.message}`;
      if (error instanceof OperatingError || error instanceof DiskError) return error.message;
      throw error;
    }
  }
}
