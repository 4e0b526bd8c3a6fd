// SPDX-License-Identifier: Apache-2.0

import { LeaseService } from "../../api/gen/etcdserverpb.ts";
import { type CallOptions, type Client, leaseKeepAlives } from "../../client/index.ts";

/** An interrupted command waits no longer for the revoke of its lease. */
const REVOKE_MS_MAX = 500;

/** A lease that is kept alive as long as the process runs. */
export interface LeaseSession {
  readonly id: bigint;
  /** Settles when the lease has expired, or must be assumed to have. */
  readonly lost: Promise<void>;
}

export async function openLeaseSession(
  client: Client,
  ttlSeconds: number,
  dialTimeoutMs: number | undefined,
  options: CallOptions = {},
): Promise<LeaseSession> {
  const request = { TTL: ttlSeconds };
  const { ID } = await client.call(LeaseService.leaseGrant, request, {
    ...options,
    repeatable: true,
  });
  return { id: ID, lost: renew(client, ID, dialTimeoutMs) };
}

/**
 * If the signal ends this call, a key of the lease may exist, or still be on its way, and would block
 * others for the whole TTL. A revoke covers both cases, which a delete does not.
 */
export async function revokingIfStopped<T>(
  client: Pick<Client, "call">,
  lease: bigint,
  stop: AbortSignal,
  call: Promise<T>,
): Promise<T> {
  try {
    return await call;
  } catch (error) {
    if (!stop.aborted) throw error;
    const options = { signal: AbortSignal.timeout(REVOKE_MS_MAX), repeatable: true };
    await client.call(LeaseService.leaseRevoke, { ID: lease }, options).catch(() => {});
    throw error;
  }
}

async function renew(client: Client, id: bigint, dialTimeoutMs: number | undefined) {
  for await (const _ of leaseKeepAlives(client, id, dialTimeoutMs));
}
