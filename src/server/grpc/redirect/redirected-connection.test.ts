// SPDX-License-Identifier: Apache-2.0
//
// A model of etcd's Go client: its round robin, attempts and backoff, and its keep-alive stream.

import { expect, test } from "vitest";
import { ManualTimers } from "../../../../test/support/harness/manual-timers.ts";
import { SeededRandom } from "../../../../test/support/harness/seeded-random.ts";
import { RedirectedConnection } from "./redirected-connection.ts";

class GoClient {
  readonly timers = new ManualTimers();
  readonly seen = { served: 0, admitted: 0, mostAttempts: 0, streams: 0, keepAlive: "rejected" };
  readonly #random: SeededRandom;
  /** Undefined for a member that serves. */
  readonly #members: (RedirectedConnection | undefined)[];
  #next: number;

  constructor(seed: number, endpoints: number, faulty: number) {
    this.#random = new SeededRandom(seed);
    this.#next = seed;
    this.#members = Array.from({ length: endpoints }, (_, at) =>
      at < faulty ? new RedirectedConnection() : undefined,
    );
  }

  get #nowMs(): number {
    return this.timers.clock.monotonicMs();
  }

  #pick(): RedirectedConnection | undefined {
    return this.#members[this.#next++ % this.#members.length];
  }

  /** Starts equal calls at a fixed rate. */
  load(intervalMs: number, calls: number, timeoutMs = 5000): void {
    const round = (): void => {
      for (let call = 0; call < calls; call++) this.#attempt(this.#nowMs + timeoutMs, 1);
      this.timers.after(intervalMs, round);
    };
    this.timers.after(this.#random.intBelow(intervalMs), round);
  }

  #attempt(deadlineMs: number, attempt: number): void {
    this.seen.mostAttempts = Math.max(this.seen.mostAttempts, attempt);
    const member = this.#pick();
    const delayMs = member?.rejectionDelayMs(
      { path: "put", deadlineMs },
      Uint8Array.of(1),
      this.#nowMs,
    );
    if (delayMs === undefined) return void this.seen[member ? "admitted" : "served"]++;
    const quorum = Math.floor(this.#members.length / 2) + 1;
    const backoffMs = attempt % quorum === 0 ? 23 + this.#random.intBelow(5) : 0;
    this.timers.after(delayMs + 1 + backoffMs, () => this.#attempt(deadlineMs, attempt + 1));
  }

  endKeepAlive(member = this.#members[0]): void {
    member?.onKeepAliveRejected(this.#nowMs);
    this.timers.after(501, () => {
      this.seen.streams++;
      const next = this.#pick();
      if (next?.rejectsStream("keep-alive", this.#nowMs)) this.endKeepAlive(next);
      else this.seen.keepAlive = next ? "admitted" : "served";
    });
  }
}

/**
 * Even loads, under which the round robin falls into step with the rejections. With exactly two calls
 * between two keep-alive streams, none may reach the member, which then has no influence (ADR 75).
 */
const LOADS = [
  [10, 1],
  [25, 1],
  [50, 2],
  [100, 1],
  [100, 4],
  [200, 2],
  [125, 1],
] as const;

function simulate(endpoints: number, faulty: number, timeoutMs?: number): GoClient["seen"][] {
  return LOADS.flatMap(([intervalMs, calls]) =>
    Array.from({ length: 10 }, (_, seed) => {
      const client = new GoClient(seed, endpoints, faulty);
      client.load(intervalMs, calls, timeoutMs);
      client.timers.after(100, () => client.endKeepAlive());
      client.timers.advance(5000);
      return client.seen;
    }),
  );
}

test.each([3, 5])(
  "with %i endpoints, all calls leave, and renewals continue within 2.5 s",
  (size) => {
    for (const seen of simulate(size, 1)) {
      expect(seen).toMatchObject({ admitted: 0, keepAlive: "served" });
      expect(seen.streams).toBeLessThanOrEqual(5);
    }
  },
);

test.each([
  [1, 5000, 12],
  [1, 400, 12],
  [3, 5000, 60],
  [5, 5000, 90],
])(
  "if all %i endpoints redirect, calls of %i ms are admitted within %i attempts",
  (size, timeoutMs, attemptsMax) => {
    for (const seen of simulate(size, size, timeoutMs)) {
      expect(seen.admitted).toBeGreaterThan(15);
      expect(seen.mostAttempts).toBeLessThanOrEqual(attemptsMax);
      if (size === 1) expect(seen.keepAlive).toBe("admitted");
    }
  },
);

test("streams that return are admitted, but are no evidence for unary calls", () => {
  const connection = new RedirectedConnection();
  const rejected = Array.from({ length: 10 }, (_, at) =>
    connection.rejectsStream("watch", at * 30),
  );
  expect(rejected.lastIndexOf(true)).toBe(7);
  expect(connection.isAdmitted(300)).toBe(false);
});

test("a sample that returns without a backoff is not delayed for a keep-alive stream", () => {
  const connection = new RedirectedConnection();
  const delayAt = (nowMs: number, request: number) =>
    connection.rejectionDelayMs({ path: "put", deadlineMs: 5000 }, Uint8Array.of(request), nowMs);
  delayAt(0, 1);
  connection.onKeepAliveRejected(0);
  expect([delayAt(1, 1), delayAt(1, 2)]).toEqual([0, 549]);
});

test("once the sample has returned twice, younger calls wait, and older ones do not", () => {
  const connection = new RedirectedConnection();
  const delayAt = (nowMs: number, deadlineMs: number) =>
    connection.rejectionDelayMs({ path: "put", deadlineMs }, Buffer.from(`${deadlineMs}`), nowMs);
  expect([delayAt(0, 5000), delayAt(25, 5000), delayAt(25, 5001)]).toEqual([0, 0, 0]);
  expect([delayAt(50, 5000), delayAt(50, 5001), delayAt(50, 4999)]).toEqual([0, 400, 0]);
});

test.each([
  [5000, true],
  [undefined, false],
])(
  "three slow returns of a call with the deadline %s admit its connection: %s",
  (deadlineMs, is) => {
    const connection = new RedirectedConnection();
    for (const nowMs of [0, 400, 800, 1200])
      connection.rejectionDelayMs({ path: "put", deadlineMs }, Uint8Array.of(1), nowMs);
    expect(connection.isAdmitted(1200)).toBe(is);
  },
);

test("equal calls with different timeouts admit no connection, and a call's last attempt is admitted", () => {
  const connection = new RedirectedConnection();
  const delayAt = (nowMs: number, deadlineMs: number) =>
    connection.rejectionDelayMs({ path: "range", deadlineMs }, Uint8Array.of(1), nowMs);
  for (const deadlineMs of [5000, 4000, 3000, 2000]) delayAt(0, deadlineMs);
  expect([delayAt(2000, 7000), delayAt(2000, 2200), delayAt(2100, 2200)]).toEqual([
    0,
    0,
    undefined,
  ]);
});
