// SPDX-License-Identifier: Apache-2.0

import { joinBucketUrl } from "../../base/bucket-url.ts";
import { errorText } from "../../base/error-text.ts";
import type { ByteSource } from "../../core/bolt/index.ts";
import { BucketFailure } from "../../member/conversion/errors.ts";
import {
  ARCHIVE_NAME,
  backupsAmong,
  backupTime,
  positionInName,
  RECORDS_NAME,
  snapshotRevision,
} from "../files/index.ts";
import type { BackupInfo, Listing } from "./backups.ts";

const BLOCK_BYTES = 64 * 1024;
/** A position is in a few pages; a file that needs more is no snapshot. */
const BLOCKS_MAX = 256;
const BACKUPS_IN_FLIGHT = 8;
const DELETES_IN_FLIGHT = 8;

/** The SDK is large, and only a bucket needs it. */
const s3 = () => import("../../platform/s3.ts");

/** The files of a bucket, whether `--backup-to` or `--backup-command` has uploaded them. */
export async function bucketListing(url: string): Promise<Listing> {
  const { listObjects, readRange } = await s3();
  const archive = joinBucketUrl(url, ARCHIVE_NAME);
  const records = joinBucketUrl(url, RECORDS_NAME);
  const listings = [listObjects(url), listObjects(archive), listObjects(records)] as const;
  const [top, archived, recorded] = await Promise.all(listings).catch(failed);
  const sizes = new Map(top.map(({ name, bytes }) => [name, bytes]));
  const names = backupsAmong([...sizes.keys()]);
  const backups: BackupInfo[] = [];
  for (let at = 0; at < names.length; at += BACKUPS_IN_FLIGHT) {
    const some = names.slice(at, at + BACKUPS_IN_FLIGHT);
    backups.push(
      ...(await Promise.all(some.map((name) => describe(url, name, sizes.get(name) ?? 0)))),
    );
  }
  const paths = [
    ...top.map(({ name }) => joinBucketUrl(url, name)),
    ...archived.map(({ name }) => joinBucketUrl(archive, name)),
  ];
  return {
    backups,
    paths,
    records: recorded.map(({ name }) => joinBucketUrl(records, name)),
    readText: async (path) => Buffer.from((await readRange(path, 0, BLOCK_BYTES)).bytes).toString(),
    inspect,
  };
}

export async function* objectBytes(url: string): AsyncGenerator<Uint8Array> {
  try {
    yield* (await s3()).readObject(url);
  } catch (error) {
    failed(error);
  }
}

export async function deleteObjects(urls: readonly string[]): Promise<void> {
  const { deleteObject } = await s3();
  for (let at = 0; at < urls.length; at += DELETES_IN_FLIGHT)
    await Promise.all(urls.slice(at, at + DELETES_IN_FLIGHT).map(deleteObject)).catch(failed);
}

function failed(cause: unknown): never {
  throw new BucketFailure(errorText(cause), { cause });
}

async function describe(url: string, name: string, bytes: number): Promise<BackupInfo> {
  const path = joinBucketUrl(url, name);
  const known = { path, bytes, unixMs: backupTime(name), sha256: "", record: undefined };
  const revision =
    positionInName(name)?.revision ??
    (await inspect(known, snapshotRevision).catch((error: unknown) => {
      if (error instanceof BucketFailure) throw error;
      return undefined;
    }));
  return { ...known, revision };
}

/** Readers of databases are synchronous, so `read` is repeated until it has all blocks that it needs. */
async function inspect<T>(
  { path, bytes }: Pick<BackupInfo, "path" | "bytes">,
  read: (file: ByteSource) => T,
): Promise<T> {
  const { readRange } = await s3();
  const blocks = new Map<number, Uint8Array>();
  const missing: number[] = [];
  const readInto = (target: Uint8Array, start: number): number => {
    const [first, end] = [start - (start % BLOCK_BYTES), Math.min(start + target.length, bytes)];
    const parts: Uint8Array[] = [];
    for (let at = first; at < end; at += BLOCK_BYTES) {
      const block = blocks.get(at);
      if (block === undefined) {
        missing.push(at);
        throw new Error(`${path} was not read at offset ${at}`);
      }
      parts.push(block);
    }
    return end > start ? Buffer.concat(parts).copy(target, 0, start - first, end - first) : 0;
  };
  for (;;) {
    try {
      const result = read({ path, size: () => bytes, readInto });
      if (missing.length === 0) return result;
    } catch (error) {
      if (missing.length === 0 || blocks.size >= BLOCKS_MAX) throw error;
    }
    for (const at of missing.splice(0))
      blocks.set(at, (await readRange(path, at, BLOCK_BYTES).catch(failed)).bytes);
  }
}
