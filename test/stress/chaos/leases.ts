// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { keepAliveOnce } from "../../../src/client/index.ts";
import { KVService, LeaseService } from "../../../src/library/client.ts";
import { putRequest } from "../../integration/conformance/subjects/requests.ts";
import { repeat, type Stage } from "./stage.ts";
import { Violation } from "./violation.ts";

const HOLDERS = 4;
const TTL_SECONDS = 3;
const RENEWALS_MAX = 8;
const RENEWAL_PAUSE_MS = 800;
const CALL_MS_MAX = 3_000;

interface Known {
  /** Until when it lasts at least: its time counts from the last request that was granted. */
  untilMs: number;
  endedMs: number | undefined;
}

/** What the holders of leases were promised, compared with the end of their keys. */
export class LeaseBook {
  readonly #leases = new Map<string, Known>();

  /** A grant or a renewal, asked for at `askedMs`, was answered. */
  prolonged(key: string, askedMs: number, ttlSeconds: number): void {
    const untilMs = askedMs + ttlSeconds * 1000;
    const known = this.#leases.get(key);
    if (known === undefined) this.#leases.set(key, { untilMs, endedMs: undefined });
    else known.untilMs = Math.max(known.untilMs, untilMs);
    this.#check(key);
  }

  /** The lease's key was seen to be gone, or the lease was said to be. */
  ended(key: string, atMs: number): void {
    const known = this.#leases.get(key);
    if (known === undefined) return;
    known.endedMs ??= atMs;
    this.#check(key);
  }

  #check(key: string): void {
    const { untilMs = 0, endedMs = Infinity } = this.#leases.get(key) ?? {};
    if (endedMs >= untilMs) return;
    throw new Violation(`${key} ended ${(untilMs - endedMs).toFixed(0)} ms before its lease`);
  }
}

/** Clients that hold a key by a lease, renew it for a while, and fall silent. */
export async function holdLeases(stage: Stage, book: LeaseBook): Promise<void> {
  const hold = async (): Promise<void> => {
    const etcd = stage.connect();
    const { client } = etcd;
    await repeat(stage, 0, async () => {
      const askedMs = performance.now();
      const limits = { deadlineMs: Date.now() + CALL_MS_MAX };
      const { ID } = await client.call(LeaseService.leaseGrant, { TTL: TTL_SECONDS }, limits);
      const key = `lease/${ID.toString(16)}`;
      book.prolonged(key, askedMs, TTL_SECONDS);
      const put = putRequest(key, "held", { lease: ID });
      const { header } = await client.call(KVService.put, put, limits);
      stage.log.answered(header?.revision ?? 0, key, "held");
      for (
        let left = stage.random.intBelow(RENEWALS_MAX);
        left > 0 && !stage.signal.aborted;
        left--
      ) {
        await delay(RENEWAL_PAUSE_MS);
        const renewalMs = performance.now();
        const { TTL } = await keepAliveOnce(client, ID);
        if (TTL <= 0) return book.ended(key, performance.now());
        book.prolonged(key, renewalMs, TTL);
      }
    });
  };
  await Promise.all(Array.from({ length: HOLDERS }, hold));
}
