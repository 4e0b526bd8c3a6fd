// SPDX-License-Identifier: Apache-2.0

import type { LeaseKeepAliveResponse } from "../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../api/rpc-errors.ts";
import type { Client } from "./client.ts";
import { within } from "./deadline.ts";
import { memberProblemOf } from "./error-policy.ts";
import { RpcError } from "./errors.ts";
import {
  BystanderError,
  KeepAliveStream,
  KeepAliveStreams,
  type Renewal,
} from "./keep-alive-streams.ts";
import type { CallOptions } from "./options.ts";

/** Pause before a broken stream is opened again (the value of etcd's client). */
const REOPEN_PAUSE_MS = 500;
/** Number of renewals within a lease's TTL. */
const RENEWALS_PER_TTL = 3;
/** A renewal without a response after this share of the lease's rest also goes elsewhere. */
const PATIENCE_SHARE = 1 / 4;
const PATIENCE_MS_MAX = 2000;
/** With less time left, a late renewal makes the client dial more often. */
const URGENT_MS = 10_000;
/** Time limit for the first answer, in addition to the connect timeout. */
const FIRST_ANSWER_MS = 1000;
/** The total limit if there is no connect timeout. */
const FIRST_ANSWER_UNLIMITED_MS = 5000;

/**
 * Renews a lease once. A lease that does not exist answers with a TTL of 0.
 * @throws {RpcError} if the server refuses; unavailable servers are retried
 */
export async function keepAliveOnce(client: Client, id: bigint): Promise<LeaseKeepAliveResponse> {
  for (let attempt = 0; ; attempt++) {
    const stream = new KeepAliveStream(client, {});
    try {
      return (await stream.renew(id)).response;
    } catch (error) {
      if (!client.mayResume(error, { attempt, wasServed: false }) || isFinal(client, error))
        throw error;
    } finally {
      stream.close();
    }
    await within(REOPEN_PAUSE_MS, {});
  }
}

/** As in etcd's client, a single renewal ends with an error of the cluster, such as its timeout. */
function isFinal(client: Client, error: unknown): boolean {
  if (!(error instanceof RpcError) || memberProblemOf(error) !== undefined) return false;
  return (error.isEtcdError || error.code === GrpcCode.internal) && !client.mayReopen(error);
}

/**
 * Renews a lease every third of its TTL and yields the answers, until the lease has expired, or
 * must be assumed to have: no renewal succeeded in time. All leases of a client share one stream.
 * @param options the deadline is the time when the lease ends unless it is renewed, by default a
 * few seconds from now; the signal ends the renewals
 */
export async function* leaseKeepAlives(
  client: Client,
  id: bigint,
  dialTimeoutMs = 0,
  options: CallOptions = {},
): AsyncGenerator<LeaseKeepAliveResponse> {
  const firstMs = dialTimeoutMs > 0 ? dialTimeoutMs + FIRST_ANSWER_MS : FIRST_ANSWER_UNLIMITED_MS;
  const { deadlineMs = Date.now() + firstMs, ...others } = options;
  const expiresMs = performance.now() + deadlineMs - Date.now();
  for await (const { response } of leaseRenewals(client, id, expiresMs, others)) yield response;
}

/**
 * Renews a lease until it is lost, and yields each response with its time on the monotonic clock.
 * @param firstExpiresMs when the lease expires unless it is renewed, by `performance.now()`
 */
export async function* leaseRenewals(
  client: Client,
  id: bigint,
  firstExpiresMs: number,
  options: Pick<CallOptions, "signal" | "isBackground">,
): AsyncGenerator<Renewal> {
  const streams = KeepAliveStreams.acquire(client);
  let expiresMs = firstExpiresMs;
  try {
    for (;;) {
      const renewal = await renewBefore(expiresMs, { client, streams, id, options });
      if (renewal === undefined || renewal.response.TTL <= 0) return;
      const ttlMs = renewal.response.TTL * 1000;
      expiresMs = renewal.sentMs + ttlMs;
      yield renewal;
      await within(renewal.sentMs + ttlMs / RENEWALS_PER_TTL - performance.now(), options);
    }
  } finally {
    streams.release();
  }
}

interface Renewing {
  readonly client: Client;
  readonly streams: KeepAliveStreams;
  readonly id: bigint;
  readonly options: CallOptions;
}

/** Tries until there is a response from any endpoint; undefined if there is none in time. */
async function renewBefore(
  expiresMs: number,
  { client, streams, id, options }: Renewing,
): Promise<Renewal | undefined> {
  const restMs = (): number => expiresMs - performance.now();
  const patienceMs = Math.min(restMs() * PATIENCE_SHARE, PATIENCE_MS_MAX);
  const attempts = new Map<KeepAliveStream, Promise<Renewal | Failure>>();
  let hasFailed = false;
  try {
    while (restMs() > 0 && options.signal?.aborted !== true && !client.isClosed) {
      const stream = streams.current;
      const { responses } = stream;
      if (!attempts.has(stream)) {
        attempts.set(
          stream,
          stream.renew(id).catch((error: unknown) => ({ stream, error })),
        );
      }
      const first = Promise.race(attempts.values());
      const outcome = await within(Math.min(patienceMs, restMs()), options, first);
      if (outcome === undefined) {
        // A stream that responds for other leases is only busy.
        if (stream.responses === responses && !options.signal?.aborted) stream.retire();
        if (restMs() < URGENT_MS) client.hurry();
      } else if ("response" in outcome) return outcome;
      else {
        attempts.delete(outcome.stream);
        if (outcome.error instanceof BystanderError) continue;
        if (!(outcome.error instanceof RpcError)) throw outcome.error;
        if (outcome.stream !== stream) continue;
        // The first failure is often the move to a healthy member, which needs no pause.
        if (hasFailed || !client.hasHealthyEndpoint)
          await within(Math.min(REOPEN_PAUSE_MS, patienceMs, restMs()), options);
        hasFailed = true;
      }
    }
    return undefined;
  } finally {
    for (const stream of attempts.keys()) stream.forget(id);
  }
}

interface Failure {
  readonly stream: KeepAliveStream;
  readonly error: unknown;
}
