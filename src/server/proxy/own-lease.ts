// SPDX-License-Identifier: Apache-2.0

import { LeaseService } from "../../api/gen/etcdserverpb.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import { type Client, leaseRenewals } from "../../client/index.ts";
import type { ClusterLink } from "./cluster-link.ts";
import { LeaseTerm } from "./lease-term.ts";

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
    const { link, signal } = this.#options;
    for (let isReplaced = true; isReplaced;) {
      isReplaced = await link.with(async (client, replaced) => {
        await this.#renew(client, AbortSignal.any([signal, replaced]));
        return replaced.aborted;
      });
      signal.throwIfAborted();
    }
  }

  async #renew(client: Client, signal: AbortSignal): Promise<void> {
    const { term } = this;
    const renewals = leaseRenewals(client, this.id, performance.now() + term.restMs, { signal });
    for await (const { response, sentMs, sentUnixMs } of renewals) {
      if (term.restMs <= 0) return;
      const now = term.now();
      const sent = {
        monotonicMs: now.monotonicMs - (performance.now() - sentMs),
        unixMs: now.unixMs - (Date.now() - sentUnixMs),
      };
      term.renew(sent, response.TTL);
    }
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
