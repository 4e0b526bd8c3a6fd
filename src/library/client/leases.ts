// SPDX-License-Identifier: Apache-2.0

import { LeaseService } from "../../api/gen/etcdserverpb.ts";
import { leaseRenewals } from "../../client/index.ts";
import { aTtl, check, checkOptions, describe, isObject } from "./arguments.ts";
import type { Calls, Limits } from "./calls.ts";
import {
  ClosedError,
  LeaseLostError,
  NotFoundError,
  TimeoutError,
  UnavailableError,
} from "./errors.ts";
import { polledSignal } from "./polled-signal.ts";

/** A grant that took longer than this share of the TTL is renewed before it is handed out. */
const SLOW_GRANT_SHARE = 1 / 3;

/**
 * A lease that is kept alive while the process runs. It does not keep the process running: without
 * a release, it expires after its TTL.
 */
export class Lease implements AsyncDisposable {
  /** The lease ID. */
  readonly id: bigint;
  /** The granted TTL in seconds, which the server may have raised to its minimum. */
  readonly ttl: number;
  /**
   * Aborts with a `LeaseLostError` when the lease is released, revoked, or not renewed within its TTL.
   * Reading `aborted` checks the monotonic clock, so it is accurate in synchronous code too.
   */
  readonly signal: AbortSignal;
  readonly #calls: Calls;
  readonly #end = new AbortController();
  /** By `performance.now()`. The server's deadline is later: it starts when a request arrives. */
  #expiresMs: number;

  private constructor(calls: Calls, id: bigint, ttl: number, expiresMs: number) {
    this.id = id;
    this.ttl = ttl;
    this.#calls = calls;
    this.#expiresMs = expiresMs;
    this.signal = polledSignal(this.#end, () => {
      if (performance.now() < this.#expiresMs) return;
      this.#end.abort(new LeaseLostError("the lease has ended: it was not renewed within its TTL"));
    });
    // The signal reports whatever stops the renewals.
    this.#renew().catch(() => {});
  }

  /** @internal */
  static async grant(calls: Calls, ttl: number, limits: Limits = {}): Promise<Lease> {
    check("the TTL", ttl, aTtl);
    let sentMs = performance.now();
    // A retry may leave an unused lease behind, which expires.
    const { ID, TTL } = await calls.read(LeaseService.leaseGrant, { TTL: ttl }, limits);
    const ttlMs = TTL * 1000;
    if (performance.now() - sentMs > ttlMs * SLOW_GRANT_SHARE) {
      const { signal, timeoutMs = calls.timeoutMs } = limits;
      const untilMs = performance.now() + Math.min(ttlMs, timeoutMs);
      for await (const first of leaseRenewals(
        calls.client,
        ID,
        untilMs,
        signal ? { signal } : {},
      )) {
        sentMs = first.sentMs;
        break;
      }
      signal?.throwIfAborted();
    }
    return new Lease(calls, ID, TTL, sentMs + ttlMs);
  }

  async #renew(): Promise<void> {
    const options = { signal: this.signal, isBackground: true };
    let cause: unknown;
    try {
      const renewals = leaseRenewals(this.#calls.client, this.id, this.#expiresMs, options);
      for await (const { sentMs, response } of renewals) {
        this.#expiresMs = sentMs + response.TTL * 1000;
      }
    } catch (error) {
      cause = error;
    }
    this.#end.abort(new LeaseLostError("the lease has ended", { cause }));
  }

  /** Revokes the lease, which deletes its keys. Succeeds if the lease is already gone. */
  async release(limits: Limits = {}): Promise<void> {
    checkOptions(limits);
    if (!this.signal.aborted) this.#end.abort(new LeaseLostError("the lease was released"));
    try {
      await this.#calls.read(LeaseService.leaseRevoke, { ID: this.id }, limits);
    } catch (error) {
      if (!(error instanceof NotFoundError)) throw error;
    }
  }

  /** Like `release`, but if the cluster is unreachable, the lease is left to expire. */
  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.release();
    } catch (error) {
      const kinds = [UnavailableError, TimeoutError, ClosedError];
      if (!kinds.some((kind) => error instanceof kind)) throw error;
    }
  }
}

/**
 * The ID of a `lease` option; undefined for none.
 * @throws {TypeError}
 */
export function leaseIdOf(lease: unknown): bigint | undefined {
  if (lease === undefined || lease === null) return undefined;
  const id = isObject(lease) ? lease["id"] : lease;
  if (typeof id === "bigint") return id;
  throw new TypeError(`\`lease\` must be a Lease or its bigint ID, not ${describe(lease)}`);
}
