// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import {
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseService,
} from "../../api/gen/etcdserverpb.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import { timerDelay } from "../../base/timer-delay.ts";
import { RpcError } from "../../client/index.ts";
import type { ClusterLink } from "./cluster-link.ts";
import { LeaseTerm } from "./lease-term.ts";

const RENEWALS_PER_TTL = 3;
/** The pause after a failed renewal. */
const RETRY_MS = 500;
const GRANT_MS_MAX = 5000;
/** How long the proxy waits at its end for the removal of its lease. */
const REVOKE_MS_MAX = 1000;

export interface OwnLeaseOptions {
  readonly link: ClusterLink;
  readonly clock: Clock;
  readonly ttlSeconds: number;
  readonly signal: AbortSignal;
}

/** A lease of the proxy itself. */
export class OwnLease {
  readonly id: bigint;
  /** The store's revision when the lease was granted. */
  readonly revision: number;
  readonly term: LeaseTerm;
  readonly #options: OwnLeaseOptions;

  /** @throws {RpcError} if the cluster does not grant one */
  static async grant(options: OwnLeaseOptions): Promise<OwnLease> {
    const { link, clock, ttlSeconds: TTL, signal } = options;
    const term = new LeaseTerm(clock);
    const sent = term.now();
    const limits = { deadlineMs: Date.now() + GRANT_MS_MAX, signal };
    const granted = await link.with((client) =>
      client.call(LeaseService.leaseGrant, { TTL }, limits),
    );
    term.renew(sent, granted.TTL);
    return new OwnLease(granted.ID, granted.header?.revision ?? 0, term, options);
  }

  private constructor(id: bigint, revision: number, term: LeaseTerm, options: OwnLeaseOptions) {
    this.id = id;
    this.revision = revision;
    this.term = term;
    this.#options = options;
  }

  /** Renews the lease; resolves when it has expired, or must be assumed to have. */
  async untilOver(): Promise<void> {
    const { ttlSeconds, signal } = this.#options;
    const everyMs = timerDelay((ttlSeconds * 1000) / RENEWALS_PER_TTL);
    let pauseMs = everyMs;
    while (this.term.restMs > 0) {
      await delay(pauseMs, undefined, { signal });
      const sent = this.term.now();
      const limitMs = Math.min(this.term.restMs, everyMs);
      const seconds = await this.#renew(Date.now() + limitMs).catch((error: unknown) => {
        if (error instanceof RpcError) return undefined;
        throw error;
      });
      if (seconds === 0) return;
      if (seconds !== undefined) this.term.renew(sent, seconds);
      pauseMs = seconds === undefined ? Math.min(RETRY_MS, everyMs) : everyMs;
    }
  }

  /** The remaining seconds of the lease; 0 if it does not exist. */
  async #renew(deadlineMs: number): Promise<number> {
    let seconds = 0;
    const options = { deadlineMs, signal: this.#options.signal };
    await this.#options.link.stream(options, async (connection) => {
      const stream = connection.duplexStream(LeaseService.leaseKeepAlive.path, {
        ...options,
        repeatable: true,
      });
      stream.write(LeaseKeepAliveRequest.encode({ ID: this.id }));
      for await (const message of stream) {
        seconds = LeaseKeepAliveResponse.decode(message).TTL;
        break;
      }
    });
    return Math.max(seconds, 0);
  }

  /** Removes the lease with its keys; without a response it expires. */
  async revoke(): Promise<void> {
    const options = { deadlineMs: Date.now() + REVOKE_MS_MAX };
    const revoking = this.#options.link.with((client) =>
      client.call(LeaseService.leaseRevoke, { ID: this.id }, options),
    );
    await revoking.catch(() => {});
  }
}
