// SPDX-License-Identifier: Apache-2.0
// Three clients compete for each lock or election. A client without a response repeats its call at the
// next member, with the same lease, and does not cancel the earlier call.

import { setTimeout as delay } from "node:timers/promises";
import { KVService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { ElectionService } from "../../../src/api/gen/v3electionpb.ts";
import { LockService } from "../../../src/api/gen/v3lockpb.ts";
import type { GrpcClient } from "../../../test/support/harness/grpc-client.ts";
import type { Check } from "./check.ts";
import { ENDLESS_MS, queueKey } from "./driver.ts";

const ROUND_MS = 1000;
const RETRY_MS = 2000;
/** When each client begins. The first has had time for its retry before the others do. */
const START_MS = [0, 3000, 3500] as const;
/** In half of the rounds, the first holder releases after this time. All others hold until the end. */
const HOLD_MS = 5000;
const FIRST_LEASE = 1000;

export class ContendedLocks implements Check {
  readonly #clients: readonly GrpcClient[];
  readonly #violations: string[] = [];
  readonly #stop = new AbortController();
  #hadHolder = false;

  constructor(clients: readonly GrpcClient[]) {
    this.#clients = clients;
  }

  async grant(client: GrpcClient): Promise<void> {
    for (const contender of START_MS.keys()) {
      const lease = { ID: BigInt(FIRST_LEASE + contender), TTL: ENDLESS_MS / 1000 };
      await client.unary(LeaseService.leaseGrant, lease);
    }
  }

  start(): void {
    void (async () => {
      for (let round = 0; !this.#stop.signal.aborted; await delay(ROUND_MS)) this.#round(round++);
    })();
  }

  async finish(): Promise<string[]> {
    this.#stop.abort();
    return this.#hadHolder ? this.#violations : ["no contended lock was acquired"];
  }

  #round(round: number): void {
    const name = `contended/${round}`;
    const holders = new Set<number>();
    let releases = round % 2 === 0;
    const contend = async (contender: number, startMs: number): Promise<void> => {
      await delay(startMs);
      await this.#acquire(round, name, contender);
      if (this.#stop.signal.aborted) return;
      this.#hadHolder = true;
      if (holders.add(contender).size > 1)
        this.#violations.push(`clients ${[...holders].join(" and ")} both hold ${name}`);
      if (!releases) return;
      releases = false;
      await delay(HOLD_MS);
      holders.delete(contender);
      // A client never takes a name twice, so a late delete is harmless.
      const key = Buffer.from(queueKey(name, FIRST_LEASE + contender));
      const release = (client: GrpcClient) => client.unary(KVService.deleteRange, { key });
      while (!this.#stop.signal.aborted) {
        if (await Promise.any(this.#clients.map(release)).catch(() => delay(RETRY_MS))) return;
      }
    };
    for (const [contender, startMs] of START_MS.entries())
      contend(contender, startMs).catch(() => {});
  }

  /** Resolves with the first success, and rejects if the calls at all members have failed. */
  #acquire(round: number, name: string, contender: number): Promise<unknown> {
    const request = { name: Buffer.from(name), lease: BigInt(FIRST_LEASE + contender) };
    const { signal } = this.#stop;
    const metadata = round % 8 < 4 ? { hasleader: "true" } : {};
    const options = { deadlineMs: ENDLESS_MS, metadata, signal };
    let hasWon = false;
    const attempts = this.#clients.map(async (_, attempt, clients) => {
      await delay(attempt * RETRY_MS);
      if (hasWon || signal.aborted) throw new Error("not needed");
      const client = clients[(round + contender + attempt) % clients.length] as GrpcClient;
      if (round % 4 < 2) await client.unary(LockService.lock, request, options);
      else await client.unary(ElectionService.campaign, request, options);
      hasWon = true;
    });
    return Promise.any(attempts);
  }
}
