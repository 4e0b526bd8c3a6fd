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
  type ServerSideEncryption,
  UploadPartCommand,
} from "@aws-sdk/client-s3";
import { BUCKET_URL_ADVICE, parseBucketUrl } from "../base/bucket-url.ts";
import { errorText } from "../base/error-text.ts";
import { s3Agents } from "./s3-agents.ts";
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
/** Statuses that can mean expired credentials. */
const UNAUTHORIZED = [400, 401, 403];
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

/** The SDK passes this to its credential providers, which otherwise read a file once per process. */
const UNCACHED: object = { ignoreCache: true };

const clients = new Map<Limits, Promise<S3Client>>();

async function createClient({ silenceMs, ...retries }: Limits): Promise<S3Client> {
  // The SDK's own configuration says what the variables and the profile have set.
  const { config } = new S3Client(UNCACHED);
  const endpoint = await config.serviceConfiguredEndpoint?.();
  if (endpoint !== undefined && !(/^https?:\/\//i.test(endpoint) && URL.canParse(endpoint))) {
    const variable = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"].find((name) => process.env[name]);
    const source = variable ?? "endpoint_url in the profile";
    throw new Error(`${source} must be a URL that begins with https:// or http://`);
  }
  const isCompatible = endpoint !== undefined && !/\.amazonaws\.com\b/.test(endpoint);
  return new S3Client({
    region: await config.region().catch(() => process.env["AWS_DEFAULT_REGION"] || "us-east-1"),
    followRegionRedirects: true,
    ...UNCACHED,
    ...retries,
    // Few compatible servers have a DNS name for each bucket.
    forcePathStyle: isCompatible && process.env["AWS_S3_FORCE_PATH_STYLE"] !== "false",
    // Many reject the SDK's default checksums, or store their trailers as data. All verify Content-MD5.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    requestHandler: {
      connectionTimeout: CONNECT_MS_MAX,
      socketTimeout: silenceMs,
      ...s3Agents(endpoint),
    },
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
  let isCreated = false;
  let secrets: readonly (string | undefined)[] = [];
  try {
    const created = clients.getOrInsertComputed(limits, () => createClient(limits));
    const client = await created;
    isCreated = true;
    const { accessKeyId, secretAccessKey, sessionToken } = await client.config.credentials();
    secrets = [accessKeyId, secretAccessKey, sessionToken];
    const options = { abortSignal: AbortSignal.timeout(REQUEST_MS_MAX) };
    return await send(client, { Bucket: parsed.bucket, Key: parsed.key }, options);
  } catch (error) {
    // The next request loads the credentials again, which may have been rotated.
    if (secrets.length === 0 || UNAUTHORIZED.includes(httpStatusOf(error) ?? 0)) clients.clear();
    if (!isCreated) throw new BucketError(`cannot ${verb} ${url}: ${errorText(error)}`);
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
export async function* listPages(url: string, { prefix = "", after = "" } = {}) {
  let token: string | undefined;
  do {
    yield await request("list", url, async (client, { Bucket, Key }, options) => {
      const folder = Key.replace(/\/*$/, "/").replace(/^\/$/, "");
      // Some servers reject a request that has both.
      const start = token ? { ContinuationToken: token } : after && { StartAfter: folder + after };
      const query = { Bucket, Prefix: folder + prefix, Delimiter: "/", ...start };
      const page = await client.send(new ListObjectsV2Command(query), options);
      // The SDK takes any web page with status 200 for an empty listing.
      if ((page.IsTruncated ?? page.Name ?? page.Contents) === undefined)
        throw new Error("the response is not a listing of S3: check AWS_ENDPOINT_URL");
      const next = page.IsTruncated ? page.NextContinuationToken : undefined;
      // A partial listing would look like a shorter archive.
      if (page.IsTruncated && (!next || next === token))
        throw new Error("the server does not continue the listing");
      token = next;
      return (page.Contents ?? []).map(
        // A slice of the response would keep all of its text in memory.
        ({ Key = "", Size = 0 }): StoredObject => ({
          name: Buffer.from(Key.slice(folder.length)).toString(),
          bytes: Size,
        }),
      );
    });
  } while (token !== undefined);
}

/** All objects directly below a URL. */
export async function listObjects(url: string): Promise<StoredObject[]> {
  const objects: StoredObject[] = [];
  for await (const page of listPages(url)) {
    if (objects.push(...page) > LISTED_MAX)
      throw new BucketError(`cannot list ${url}: it has more than ${LISTED_MAX} objects`);
  }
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
  for (let at = 0, end = 1; at < end;) {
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
    await putObject(url, await bodyOf(file, Buffer.allocUnsafe(size), 0));
  } finally {
    await file.close();
  }
}

export function createEmpty(url: string): Promise<void> {
  return putObject(url, withDigest(Buffer.alloc(0)));
}

async function putObject(url: string, body: ReturnType<typeof withDigest>): Promise<void> {
  await request("upload", url, (client, object, options) =>
    client.send(new PutObjectCommand({ ...object, ...body, ...serverSideEncryption() }), options),
  );
}

/** The headers that some bucket policies demand. The SDK has no variables for them. */
function serverSideEncryption() {
  const key = process.env["AWS_S3_SSE_KMS_KEY_ID"];
  const method = process.env["AWS_S3_SSE"] || (key && "aws:kms");
  return {
    ...(method && { ServerSideEncryption: method as ServerSideEncryption }),
    ...(key && { SSEKMSKeyId: key }),
  };
}

function withDigest(Body: Buffer) {
  return { Body, ContentMD5: createHash("md5").update(Body).digest("base64") };
}

async function bodyOf(file: FileHandle, Body: Buffer, position: number) {
  for (let at = 0; at < Body.length;) {
    const { bytesRead } = await file.read(Body, at, Body.length - at, position + at);
    if (bytesRead === 0) throw new Error("the file was truncated during its upload");
    at += bytesRead;
  }
  return withDigest(Body);
}

async function uploadParts(file: FileHandle, size: number, url: string): Promise<void> {
  const { UploadId } = await request("upload", url, (client, object, options) =>
    client.send(
      new CreateMultipartUploadCommand({ ...object, ...serverSideEncryption() }),
      options,
    ),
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
