// SPDX-License-Identifier: Apache-2.0
//
// URLs of object storage, `s3://BUCKET/KEY`. The key is taken literally, as the AWS CLI does.

const URL = /^s3:\/\/(\w[\w.-]{1,254})(?:\/(.*))?$/i;

/** Includes invalid URLs, which must not be taken for paths. */
export function isBucketUrl(text: string): boolean {
  return /^s3:\/\//i.test(text);
}

/** Undefined if the URL is invalid. Errors must not quote it then: it may contain credentials. */
export function parseBucketUrl(text: string): { bucket: string; key: string } | undefined {
  const [, bucket, key = ""] = URL.exec(text) ?? [];
  return bucket === undefined ? undefined : { bucket, key };
}

export function joinBucketUrl(url: string, ...names: readonly string[]): string {
  return [url.replace(/\/+$/, ""), ...names].join("/");
}

export const BUCKET_URL_ADVICE =
  "write s3://BUCKET/PREFIX; the endpoint and the credentials come from the AWS_ variables";

/** Hides what precedes the `@` in the URLs of a text. */
export function withoutCredentials(text: string): string {
  return text.replace(/\/\/[^\s/]*(?::\S*)?@/g, "//***@");
}
