// SPDX-License-Identifier: Apache-2.0
//
// Objects in S3 and compatible servers, by URL. Load this module on demand: it contains AWS's SDK.

import { createHash } from "node:crypto";
import { type FileHandle, open } from "node:fs/promises";
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
} from "@aws-sdk/client-s3";
import { BUCKET_URL_ADVICE, parseBucketUrl } from "../base/bucket-url.ts";
import { BucketError, bucketError, httpStatusOf } from "./s3-error.ts";

/** The size of one request's body, and so the memory of a transfer. S3 needs at least 5 MiB. */
const PART_BYTES = 8 * 1024 * 1024;
const PARTS_MAX = 10_000;
const CONNECT_MS_MAX = 10_000;
/** For a request with all its attempts. */
const REQUEST_MS_MAX = 10 * 60_000;
/** The SDK does not repeat a request whose response breaks off. */
const READ_ATTEMPTS_MAX = 3;
const LISTED_MAX = 5_000_000;
const NOT_FOUND = 404;
const RANGE_NOT_SATISFIABLE = 416;

interface Limits {
  /** A connection that transfers nothing for this long is closed. */
  readonly silenceMs: number;
  /** The SDK's default is three, with growing pauses. */
  readonly maxAttempts?: number;
}

const SINGLE: Limits = { silenceMs: 20_000 };
/** A transfer has hundreds of parts, and starts over if one of them fails. */
const PART: Limits = { ...SINGLE, maxAttempts: 8 };
/** Some servers are silent while they join the parts, and reject a second attempt. */
const JOIN: Limits = { silenceMs: REQUEST_MS_MAX };

export interface StoredObject {
  /** The last part of its key. */
  readonly name: string;
  readonly bytes: number;
}

interface ObjectPart {
  readonly bytes: Uint8Array;
  readonly totalBytes: number;
}

const clients = new Map<Limits, Promise<S3Client>>();

async function createClient({ silenceMs, ...retries }: Limits): Promise<S3Client> {
  // The SDK's own configuration says what the variables and the profile have set.
  const { config } = new S3Client({});
  const endpoint = await config.serviceConfiguredEndpoint?.();
  const isCompatible = endpoint !== undefined && !/\.amazonaws\.com\b/.test(endpoint);
  return new S3Client({
    region: await config.region().catch(() => process.env["AWS_DEFAULT_REGION"] || "us-east-1"),
    followRegionRedirects: true,
    ...retries,
    // Few compatible servers have a DNS name for each bucket.
    forcePathStyle: isCompatible && process.env["AWS_S3_FORCE_PATH_STYLE"] !== "false",
    // Many reject the SDK's default checksums, or store their trailers as data. All verify Content-MD5.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    requestHandler: { connectionTimeout: CONNECT_MS_MAX, socketTimeout: silenceMs },
  });
}

type Send<T> = (
  client: S3Client,
  object: { Bucket: string; Key: string },
  options: { abortSignal: AbortSignal },
) => Promise<T>;

/** @throws {BucketError} */
async function request<T>(verb: string, url: string, send: Send<T>, limits = SINGLE): Promise<T> {
  const parsed = parseBucketUrl(url);
  if (parsed === undefined) throw new BucketError(`invalid URL of a bucket: ${BUCKET_URL_ADVICE}`);
  let secrets: readonly (string | undefined)[] = [];
  try {
    const created = clients.get(limits) ?? createClient(limits);
    clients.set(limits, created);
    const client = await created;
    const { accessKeyId, secretAccessKey, sessionToken } = await client.config.credentials();
    secrets = [accessKeyId, secretAccessKey, sessionToken];
    const options = { abortSignal: AbortSignal.timeout(REQUEST_MS_MAX) };
    return await send(client, { Bucket: parsed.bucket, Key: parsed.key }, options);
  } catch (error) {
    throw bucketError(`cannot ${verb} ${url}`, error, secrets);
  }
}

/** Turns one HTTP status into `undefined`. */
function ifStatus(status: number) {
  return (error: unknown): undefined => {
    if (httpStatusOf(error) !== status) throw error;
  };
}

/** The objects directly below a URL, whose names start with `prefix` and sort after `after`. */
export async function listObjects(url: string, { prefix = "", after = "" } = {}) {
  const objects: StoredObject[] = [];
  let ContinuationToken: string | undefined;
  do {
    await request("list", url, async (client, { Bucket, Key }, options) => {
      const folder = Key.replace(/\/*$/, "/").replace(/^\/$/, "");
      const range = {
        Prefix: folder + prefix,
        ...(after !== "" && { StartAfter: folder + after }),
      };
      const query = { Bucket, ...range, Delimiter: "/", ContinuationToken };
      const page = await client.send(new ListObjectsV2Command(query), options);
      // The SDK takes any web page with status 200 for an empty listing.
      if ((page.IsTruncated ?? page.Name ?? page.Contents) === undefined)
        throw new Error("the response is not a listing of S3: check AWS_ENDPOINT_URL");
      for (const { Key = "", Size = 0 } of page.Contents ?? [])
        objects.push({ name: Key.slice(folder.length), bytes: Size });
      const next = page.IsTruncated ? page.NextContinuationToken : undefined;
      // A partial listing would look like a shorter archive.
      if (page.IsTruncated && (!next || next === ContinuationToken))
        throw new Error("the server does not continue the listing");
      if (objects.length > LISTED_MAX) throw new Error(`it has more than ${LISTED_MAX} objects`);
      ContinuationToken = next;
    });
  } while (ContinuationToken !== undefined);
  return objects;
}

/** A part of an object, which is shorter at its end, and the size of the whole. */
export async function readRange(url: string, start: number, length: number) {
  const Range = `bytes=${start}-${start + length - 1}`;
  for (let attempt = 1; ; attempt++) {
    const read: Send<ObjectPart | undefined> = async (client, object, options) => {
      const response = await client
        .send(new GetObjectCommand({ ...object, Range }), options)
        .catch(ifStatus(RANGE_NOT_SATISFIABLE));
      // An empty object has no range.
      if (response === undefined) return { bytes: new Uint8Array(), totalBytes: start };
      const bytes = await response.Body?.transformToByteArray().catch((error: unknown) => {
        if (attempt === READ_ATTEMPTS_MAX) throw error;
      });
      const total = response.ContentRange?.split("/")[1];
      if (total === undefined && start > 0) throw new Error("the server ignores ranges");
      return bytes ? { bytes, totalBytes: Number(total ?? bytes.length) } : undefined;
    };
    const part = await request("read", url, read, PART);
    if (part !== undefined) return part;
    if (attempt === READ_ATTEMPTS_MAX) throw new BucketError(`cannot read ${url}: it has no body`);
  }
}

export async function* readObject(url: string): AsyncGenerator<Uint8Array> {
  for (let at = 0, end = 1; at < end; ) {
    const { bytes, totalBytes } = await readRange(url, at, PART_BYTES);
    if (bytes.length === 0) return;
    yield bytes;
    [at, end] = [at + bytes.length, totalBytes];
  }
}

/** Unlike S3, some servers report an object that another member has deleted first. */
export async function deleteObject(url: string): Promise<void> {
  await request("delete", url, (client, object, options) =>
    client.send(new DeleteObjectCommand(object), options).catch(ifStatus(NOT_FOUND)),
  );
}

/** The object appears only when it is complete. */
export async function uploadFile(path: string, url: string): Promise<void> {
  const file = await open(path);
  try {
    const { size } = await file.stat();
    if (size > PART_BYTES) return await uploadParts(file, size, url);
    const body = await bodyOf(file, Buffer.allocUnsafe(size), 0);
    await request("upload", url, (client, object, options) =>
      client.send(new PutObjectCommand({ ...object, ...body }), options),
    );
  } finally {
    await file.close();
  }
}

async function bodyOf(file: FileHandle, Body: Buffer, position: number) {
  for (let at = 0; at < Body.length; ) {
    const { bytesRead } = await file.read(Body, at, Body.length - at, position + at);
    if (bytesRead === 0) throw new Error("the file was truncated during its upload");
    at += bytesRead;
  }
  return { Body, ContentMD5: createHash("md5").update(Body).digest("base64") };
}

async function uploadParts(file: FileHandle, size: number, url: string): Promise<void> {
  const { UploadId } = await request("upload", url, (client, object, options) =>
    client.send(new CreateMultipartUploadCommand(object), options),
  );
  try {
    const buffer = Buffer.allocUnsafe(Math.max(PART_BYTES, Math.ceil(size / PARTS_MAX)));
    const Parts: CompletedPart[] = [];
    for (let at = 0; at < size; at += buffer.length) {
      const body = await bodyOf(file, buffer.subarray(0, size - at), at);
      const PartNumber = Parts.length + 1;
      const upload: Send<CompletedPart> = (client, object, options) =>
        client.send(new UploadPartCommand({ ...object, UploadId, PartNumber, ...body }), options);
      const { ETag } = await request("upload", url, upload, PART);
      Parts.push({ ETag, PartNumber });
    }
    const parts = { UploadId, MultipartUpload: { Parts } };
    const complete: Send<unknown> = (client, object, options) =>
      client.send(new CompleteMultipartUploadCommand({ ...object, ...parts }), options);
    await request("upload", url, complete, JOIN);
  } catch (error) {
    // Not awaited, so that a hung server is reported sooner.
    request("abort", url, (client, object, options) =>
      client.send(new AbortMultipartUploadCommand({ ...object, UploadId }), options),
    ).catch(() => {});
    throw error;
  }
  // Only now: two members that upload the same file would otherwise abort each other forever.
  await abortUploads(url, Number.POSITIVE_INFINITY);
}

/**
 * Frees the parts of unfinished uploads whose URL starts with `url`, up to the 1,000 of one listing.
 * Never fails: many servers and policies do not allow it, and it is repeated after each backup.
 */
export async function abortUploads(url: string, beforeMs: number, isOwn = (_key: string) => true) {
  await request("clean up", url, async (client, { Bucket, Key: Prefix }, options) => {
    const listing = new ListMultipartUploadsCommand({ Bucket, Prefix });
    for (const { Key = "", UploadId, Initiated } of (await client.send(listing, options)).Uploads ??
      []) {
      if (!isOwn(Key) || (Initiated?.getTime() ?? 0) >= beforeMs) continue;
      await client.send(new AbortMultipartUploadCommand({ Bucket, Key, UploadId }), options);
    }
  }).catch(() => {});
}
