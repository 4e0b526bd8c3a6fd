// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { type Etcd, LockService } from "../../../src/library/client.ts";
import { repeat, type Stage } from "./stage.ts";
import { Violation } from "./violation.ts";

const LOCKS = 2;
const CANDIDATES = 4;
const TTL_SECONDS = 2;
const WAIT_MS_MAX = 10_000;
const HOLD_MS_MAX = 1_000;
const VANISH_PERCENT = 15;
/** A busy process may notice so late that its lease is over. */
const NOTICE_MS = 50;

/** As the client library gives it: the signal says when the lock is lost or released. */
export interface Held {
  readonly token: number;
  readonly signal: AbortSignal;
}

/** Who believes to hold a lock. */
export class LockBook {
  readonly #name: string;
  readonly #holders = new Map<Held, string>();
  #lastToken = 0;
  taken = 0;

  constructor(name: string) {
    this.#name = name;
  }

  async took(who: string, held: Held): Promise<void> {
    const others = [...this.#holders];
    this.#holders.set(held, who);
    held.signal.addEventListener("abort", () => this.#holders.delete(held));
    if (held.signal.aborted) this.#holders.delete(held);
    this.taken++;
    if (held.token <= this.#lastToken) {
      throw new Violation(`${who} holds ${this.#name} with ${held.token} after ${this.#lastToken}`);
    }
    this.#lastToken = held.token;
    if (others.length > 0) await delay(NOTICE_MS);
    const still = others.find(([other]) => !other.signal.aborted);
    if (still === undefined) return;
    throw new Violation(`${still[1]} and ${who} hold ${this.#name} at the same time`);
  }
}

interface Lock extends Held {
  release(): Promise<void>;
}

/** The same lock by the server's own service, in the same queue. */
async function lockByService(etcd: Etcd, name: string, signal: AbortSignal): Promise<Lock> {
  const lease = await etcd.lease(TTL_SECONDS);
  try {
    const request = { name: Buffer.from(name), lease: lease.id };
    const limits = { deadlineMs: Date.now() + WAIT_MS_MAX, signal };
    const { key } = await etcd.client.call(LockService.lock, request, limits);
    const place = await etcd.get(key);
    // The response of a member that was stopped may arrive after the next holder has begun.
    if (place === undefined || lease.signal.aborted)
      throw new Error("the lock was lost before it was used");
    return { token: place.created, signal: lease.signal, release: () => lease.release() };
  } catch (error) {
    await lease[Symbol.asyncDispose]();
    throw error;
  }
}

const lockByClient = (etcd: Etcd, name: string, signal: AbortSignal): Promise<Lock> =>
  etcd.lock(name, { ttl: TTL_SECONDS, timeoutMs: WAIT_MS_MAX, signal });

/** Clients that want the same locks. Some vanish while they hold one. */
export async function takeLocks(stage: Stage): Promise<void> {
  const { random } = stage;
  const want = async (name: string, book: LockBook, number: number): Promise<void> => {
    const take = number % 2 === 0 ? lockByClient : lockByService;
    let etcd = stage.connect();
    await repeat(stage, 0, async () => {
      const lock = await take(etcd, name, stage.signal);
      await book.took(`client ${number}`, lock);
      stage.tally.operations++;
      await delay(random.intBelow(HOLD_MS_MAX));
      if (!random.chance(VANISH_PERCENT)) return lock.release();
      etcd.close();
      etcd = stage.connect();
    });
  };
  const names = Array.from({ length: LOCKS }, (_, at) => `lock/${at}`);
  await Promise.all(
    names.flatMap((name) => {
      const book = new LockBook(name);
      return Array.from({ length: CANDIDATES }, (_, at) => want(name, book, at));
    }),
  );
}
