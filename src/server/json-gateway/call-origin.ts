// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import { type CallOrigin, Metadata } from "../h2/index.ts";
import { type HttpRequest, localAddressOf, peerAddressOf } from "../net/index.ts";
import { JsonError } from "./json-scanner.ts";

const METADATA_PREFIX = "grpc-metadata-";

/**
 * Identifies the caller of a request by its token or its connection's certificate. Only headers
 * meant for gRPC are passed on. Throws a `JsonError` for an invalid time limit.
 */
export function originOf(
  { headersDistinct, socket }: HttpRequest,
  nowMs: number,
  certificateNameOf: (socket: Socket) => string | undefined,
): CallOrigin {
  const fields: (readonly [name: string, value: string])[] = [];
  for (const [name, values = []] of Object.entries(headersDistinct)) {
    const known = name.startsWith(METADATA_PREFIX) ? name.slice(METADATA_PREFIX.length) : undefined;
    const key = name === "authorization" ? name : known;
    if (key !== undefined) for (const value of values) fields.push([key, value]);
  }
  const [timeout] = headersDistinct["grpc-timeout"] ?? [];
  return {
    metadata: Metadata.of(fields),
    peerAddress: peerAddressOf(socket),
    localAddress: localAddressOf(socket),
    certificateName: certificateNameOf(socket),
    deadlineMs: timeout === undefined ? undefined : nowMs + parseTimeout(timeout),
  };
}

const unitMs: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/** Milliseconds; unlike gRPC, the gateway accepts any number of digits. */
function parseTimeout(text: string): number {
  const [, amount, unit = ""] = /^([+-]?\d+)([HMSmun])$/.exec(text) ?? [];
  if (amount === undefined) throw new JsonError(`invalid grpc-timeout: ${text}`);
  return Number(amount) * (unitMs[unit] ?? 0);
}
