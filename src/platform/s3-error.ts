// SPDX-License-Identifier: Apache-2.0

import { withoutCredentials } from "../base/bucket-url.ts";
import { errorCode } from "../base/system-error.ts";

const MESSAGE_LENGTH_MAX = 500;
const NOT_IMPLEMENTED = 501;
/** Statuses of a client error that may pass by itself: a timeout, and throttling. */
const TRANSIENT = [408, 429];
const NO_CREDENTIALS =
  "found no usable credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or check the profile or role";

/** A request to object storage has failed. It has no cause, whose fields may contain credentials. */
export class BucketError extends Error {
  override readonly name = "BucketError";
  /** Whether the server forbids the request or lacks it, so that repeating it is useless. */
  readonly isRejected: boolean;

  constructor(message: string, isRejected = false) {
    super(message);
    this.isRejected = isRejected;
  }
}

/** @param secrets the credentials in use; empty if they could not be loaded */
export function bucketError(
  what: string,
  cause: unknown,
  secrets: readonly (string | undefined)[],
): BucketError {
  // These errors quote the output of a credential process, or the response of a token service.
  if (secrets.length === 0) return new BucketError(`${what}: ${NO_CREDENTIALS} (${nameOf(cause)})`);
  const status = httpStatusOf(cause);
  const message = String(Object(cause).message || (errorCode(cause) ?? nameOf(cause)));
  const isUntrusted = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY)/.test(errorCode(cause) ?? "");
  // Node's message advises one of its own flags.
  const local = isUntrusted
    ? `${message.split(";")[0]}: set AWS_CA_BUNDLE to a readable file with the server's CA`
    : message;
  const text = status === undefined ? local : `${nameOf(cause)} (HTTP ${status}): ${message}`;
  const hidden = secrets.reduce<string>(
    (rest, secret) => (secret ? rest.replaceAll(secret, "***") : rest),
    withoutCredentials(text),
  );
  const isClientError = status !== undefined && status >= 400 && status < 500;
  const isRejected = (isClientError && !TRANSIENT.includes(status)) || status === NOT_IMPLEMENTED;
  return new BucketError(
    `${what}: ${hidden.split("\n")[0]?.slice(0, MESSAGE_LENGTH_MAX)}`,
    isRejected,
  );
}

export function httpStatusOf(error: unknown): number | undefined {
  return Object(error).$metadata?.httpStatusCode;
}

function nameOf(error: unknown): string {
  return error instanceof Error ? error.name : "Error";
}
