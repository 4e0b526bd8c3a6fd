// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// A model of etcd's Go client: its round robin, attempts and backoff, and its keep-alive stream.

import { expect, test } from "vitest";
import { ManualTimers } from "../../../test/support/harness/manual-timers.ts";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { RedirectedClients } from "./redirected-clients.ts";

class GoClient {
  readonly timers = new ManualTimers();
  readonly seen = { served: 0, admitted: 0, mostAttempts: 0, streams: 0, keepAlive: "rejected" };
  readonly #random: SeededRandom;
  /** Undefined for a member that serves. */
  readonly #members: (RedirectedClients | undefined)[];
  /** With a proxy as the only endpoint: the number of its connections to each member. */
  readonly #proxyPorts: number;
  #next: number;

  constructor(seed: number, endpoints: number, faulty: number, proxyPorts: number) {
    this.#proxyPorts = proxyPorts;
    this.#random = new SeededRandom(seed);
    this.#next = seed;
    this.#members = Array.from({ length: endpoints }, (_, at) =>
      at < faulty ? new RedirectedClients() : undefined,
    );
  }

  get #nowMs(): number {
    return this.timers.clock.monotonicMs();
  }

  #pick(): RedirectedClients | undefined {
    return this.#members[this.#next++ % this.#members.length];
  }

  #peer() {
    const port = this.#proxyPorts && this.#random.intBelow(this.#proxyPorts);
    return { peerAddress: `host:${port}`, disablesPush: this.#proxyPorts > 0 };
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
    // The deadline that the member computes includes the time on the way.
    const travelMs = this.#proxyPorts && this.#random.intBelow(4);
    const call = {
      path: "put",
      ...this.#peer(),
      deadlineMs: Number.isFinite(deadlineMs) ? deadlineMs + travelMs : undefined,
    };
    const delayMs = member?.decide(call, Uint8Array.of(1), this.#nowMs) ?? "admit";
    if (delayMs === "admit") return void this.seen[member ? "admitted" : "served"]++;
    const quorum = this.#proxyPorts ? 1 : Math.floor(this.#members.length / 2) + 1;
    const backoffMs = attempt % quorum === 0 ? 23 + this.#random.intBelow(5) : 0;
    this.timers.after(delayMs + 1 + backoffMs, () => this.#attempt(deadlineMs, attempt + 1));
  }

  endKeepAlive(member = this.#members[0]): void {
    member?.onStreamEnded(this.#peer(), this.#nowMs);
    this.timers.after(501, () => {
      this.seen.streams++;
      const next = this.#pick();
      const delayMs = next?.takeKeepAliveDelayMs(this.#peer(), this.#nowMs);
      if (delayMs === undefined) this.seen.keepAlive = "served";
      else this.timers.after(delayMs, () => this.endKeepAlive(next));
    });
  }
}

/** Even loads, under which the round robin falls into step with the rejections. */
const LOADS = [
  [10, 1],
  [25, 1],
  [50, 2],
  [100, 1],
  [100, 4],
  [200, 2],
  [125, 1],
] as const;

function simulate(
  endpoints: number,
  faulty: number,
  timeoutMs?: number,
  proxyPorts = 0,
  loads: readonly (readonly [intervalMs: number, calls: number])[] = LOADS,
): GoClient["seen"][] {
  return loads.flatMap(([intervalMs, calls]) =>
    Array.from({ length: proxyPorts ? 2 : 10 }, (_, seed) => {
      const client = new GoClient(seed, endpoints, faulty, proxyPorts);
      client.load(intervalMs, calls, timeoutMs);
      client.timers.after(100, () => client.endKeepAlive());
      client.timers.advance(5000);
      return client.seen;
    }),
  );
}

test.each([3, 5])(
  "with %i endpoints, all calls leave, and renewals continue within five streams",
  (size) => {
    for (const seen of simulate(size, 1)) {
      expect(seen).toMatchObject({ admitted: 0, keepAlive: "served" });
      expect(seen.streams).toBeLessThanOrEqual(5);
    }
  },
);

test.each([5000, 500, 350, Infinity].flatMap((ms) => [0, 8].map((ports) => [ms, ports] as const)))(
  "beside calls of %d ms, with %i connections of a proxy, the keep-alive stream leaves",
  (timeoutMs, ports) => {
    // With two calls between two streams, no call reaches the faulty member.
    for (const seen of simulate(3, 1, timeoutMs, ports, [...LOADS, [250, 1]])) {
      expect(seen.keepAlive).toBe("served");
      if (timeoutMs < Infinity) expect(seen.admitted).toBeLessThan(seen.served / 20);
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
    }
  },
);

test.each([1, 3, 5].flatMap((size) => [1, 8, 60_000].map((ports) => [size, ports] as const)))(
  "behind a proxy to %i members with %i connections, no call uses up its attempts",
  (size, ports) => {
    for (const seen of simulate(size, size, 30_000, ports)) {
      expect(seen.admitted).toBeGreaterThan(15);
      expect(seen.mostAttempts).toBeLessThan(100);
    }
  },
);

test("behind a proxy with a connection for each attempt, calls leave one faulty member", () => {
  for (const { admitted, served } of simulate(3, 1, 5000, 60_000))
    expect(admitted).toBeLessThan(served / 100);
});

/** Decides about the calls of one connection. */
function connection() {
  const clients = new RedirectedClients();
  const at = (nowMs: number, deadlineMs: number | undefined, request = 1) =>
    clients.decide(
      { path: "put", peerAddress: "host:0", deadlineMs },
      Uint8Array.of(request),
      nowMs,
    );
  return { clients, at };
}

test("a sample that returns without a backoff is not delayed for a stream", () => {
  const { clients, at } = connection();
  at(0, 5000);
  clients.onStreamEnded({ peerAddress: "host:0" }, 0);
  expect([at(1, 5000), at(1, 5000, 2)]).toEqual([0, 549]);
});

test.each([
  [true, 500],
  [false, 0],
])("only a proxy's rejections wait for its other connections' streams: %s", (disablesPush, ms) => {
  const clients = new RedirectedClients();
  clients.onStreamEnded({ peerAddress: "host:1", disablesPush }, 0);
  const delays = ["host:2", "host:2", "other:2"].map((peerAddress, request) => {
    const call = { path: "put", peerAddress, disablesPush, deadlineMs: 5000 };
    return clients.decide(call, Uint8Array.of(request), 50);
  });
  expect(delays).toEqual([ms, ms, 0]);
});

test("ten clients of one host that each poll one key without a deadline are not admitted", () => {
  const clients = new RedirectedClients();
  for (let poll = 0; poll < 100; poll++) {
    const call = { path: "get", peerAddress: `host:${poll % 10}`, deadlineMs: undefined };
    expect(clients.decide(call, Uint8Array.of(1), 100 * poll)).toBe(0);
  }
});

test("rejections wait for a stream in four rounds", () => {
  const { clients, at } = connection();
  clients.onStreamEnded({ peerAddress: "host:0" }, 0);
  const delays = [500, 1000, 2000, 2200].map((nowMs, request) => at(nowMs, 9000, request));
  expect(delays).toEqual([50, 100, 200, 0]);
});

test("once the sample has returned twice, younger calls wait, and older ones do not", () => {
  const { at } = connection();
  expect([at(0, 5000), at(25, 5000), at(25, 5001, 2)]).toEqual([0, 0, 0]);
  expect([at(50, 5000), at(50, 5001, 2), at(50, 4999, 3)]).toEqual([0, 400, 0]);
});

test.each([
  [5000, "admit"],
  [undefined, 0],
])(
  "after three slow returns with the deadline %s, another call gets: %s",
  (deadlineMs, verdict) => {
    const { at } = connection();
    for (const nowMs of [0, 400, 800, 1200]) at(nowMs, deadlineMs);
    expect(at(1200, deadlineMs, 2)).toBe(verdict);
  },
);

test.each([5000, undefined])(
  "a call with the deadline %s is admitted although the sample was canceled",
  (deadlineMs) => {
    const { at } = connection();
    at(0, 5000, 2);
    const verdicts = Array.from({ length: 70 }, (_, attempt) => at(25 * attempt, deadlineMs));
    expect(verdicts).toContain("admit");
  },
);

test("equal calls with different timeouts admit no connection, and a call's last attempt is admitted", () => {
  const { at } = connection();
  for (const deadlineMs of [5000, 4000, 3000, 2000]) at(0, deadlineMs);
  expect([at(2000, 7000), at(2000, 2200), at(2100, 2200)]).toEqual([0, 0, "admit"]);
});
