// SPDX-License-Identifier: Apache-2.0

import { LeaseService } from "../../src/api/gen/etcdserverpb.ts";
import type { GrpcClient } from "../../test/support/harness/grpc-client.ts";

/** In seconds; as short as leases are in practice. */
const LEASE_TTL = 5;
/** Three times per TTL, as clients do. */
const RENEWAL_GAP_MS = (LEASE_TTL * 1000) / 3;
const DEADLINE_MS = 60_000;

/** Renews leases on one stream. */
export class LeaseHolder {
  readonly #client: GrpcClient;
  readonly #ids: readonly bigint[];
  readonly #stream: ReturnType<typeof openStream>;
  readonly #timer: NodeJS.Timeout;

  private constructor(client: GrpcClient, ids: readonly bigint[]) {
    this.#client = client;
    this.#ids = ids;
    this.#stream = openStream(client);
    this.#stream.resume();
    this.#stream.on("error", () => {});
    this.#timer = setInterval(() => this.#renew(), RENEWAL_GAP_MS);
  }

  static async open(client: GrpcClient, count: number): Promise<LeaseHolder> {
    const grants = Array.from({ length: count }, () =>
      client.unary(LeaseService.leaseGrant, { TTL: LEASE_TTL }),
    );
    return new LeaseHolder(
      client,
      (await Promise.all(grants)).map(({ ID }) => ID),
    );
  }

  /** How many of the leases still exist. */
  async alive(): Promise<number> {
    const options = { deadlineMs: DEADLINE_MS };
    const { leases } = await this.#client.unary(LeaseService.leaseLeases, {}, options);
    return leases.filter(({ ID }) => this.#ids.includes(ID)).length;
  }

  close(): void {
    clearInterval(this.#timer);
    this.#stream.cancel();
  }

  #renew(): void {
    for (const ID of this.#ids) this.#stream.write({ ID });
  }
}

function openStream(client: GrpcClient) {
  return client.bidi(LeaseService.leaseKeepAlive);
}
