// SPDX-License-Identifier: Apache-2.0

import { setImmediate as settled } from "node:timers/promises";
import { expect, test } from "vitest";
import { ManualTimers } from "../../../test/support/harness/manual-timers.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import type { LeaseRenewals } from "../grpc/index.ts";
import { FrameError } from "./frames.ts";
import {
  BATCH_RENEWALS_MAX,
  BATCHES_MAX,
  type BatchedRenewal,
  type BatchSending,
  RESEND_MS,
  RETRY_MS,
  RenewalBatches,
} from "./renewal-batches.ts";

type Renew = LeaseRenewals["renew"];

const FOLLOWER = 1n;
const TIMEOUT_MS = 7000;
const PENDING = "pending";
const ttlOf = (id: bigint): number => Number(BigInt.asUintN(8, id));
const renewsAll: Renew = (id, waiter) => waiter.renewed(ttlOf(id));

/** A follower and the members 2 and 3, whose messages arrive only when the test delivers them. */
class Members {
  readonly timers = new ManualTimers();
  readonly messages: { from: bigint; to: bigint; bytes: Uint8Array }[] = [];
  /** For each renewal, in the order of the calls. */
  readonly results: (BatchedRenewal | typeof PENDING)[] = [];
  readonly overdue = new Set<bigint>();
  leader = 2n;
  sending: BatchSending = "sent";
  readonly #members = new Map<bigint, RenewalBatches>();
  /** The upper bit is set for half of all member IDs. */
  #number = 2n ** 63n;

  constructor(second: Renew = renewsAll) {
    this.start(FOLLOWER);
    this.start(2n, second);
    this.start(3n, (_, waiter) => waiter.renewed(33));
  }

  start(from: bigint, renew = renewsAll): RenewalBatches {
    const { timers } = this;
    const member = new RenewalBatches({
      send: (to, bytes) => {
        if (this.sending === "sent") this.messages.push({ from, to, bytes });
        return this.sending;
      },
      leader: () => this.leader,
      newNumber: () => this.#number++,
      renewals: { renew },
      timeoutMs: TIMEOUT_MS,
      clock: timers.clock,
      timers,
    });
    this.#members.set(from, member);
    return member;
  }

  /** Renewals of one event-loop iteration. */
  async renew(...ids: bigint[]): Promise<void> {
    for (const id of ids) {
      const at = this.results.push(PENDING) - 1;
      const renewed = this.#members.get(FOLLOWER)?.renew(id, () => this.overdue.add(id));
      void renewed?.then((ttl) => this.results.splice(at, 1, ttl));
    }
    await this.advance(0);
  }

  async advance(ms: number): Promise<void> {
    this.timers.advance(ms);
    await settled();
  }

  /** Returns the number of messages. */
  async deliver(messages = this.messages.splice(0)): Promise<number> {
    for (const { from, to, bytes } of messages) this.#members.get(to)?.receive(from, bytes);
    await settled();
    return messages.length;
  }

  /** Delivers the requests and then their responses; returns the number of requests. */
  async exchange(): Promise<number> {
    const requests = await this.deliver();
    await this.deliver();
    return requests;
  }
}

test("concurrent renewals share one message, and each gets its own TTL", async () => {
  const members = new Members();
  await members.renew(7n, 256n, -1n, 7n, 2n ** 63n - 2n);
  expect(await members.exchange()).toBe(1);
  expect(members.results).toEqual([7, 0, 255, 7, 254]);
  expect(members.timers.pending).toBe(0);
});

test("an election sends the batches of the former leader to the new one at once", async () => {
  const members = new Members();
  const follower = members.start(FOLLOWER);
  await members.renew(7n);
  members.messages.length = 0;
  members.leader = 3n;
  await members.renew(8n);
  follower.resend();
  expect(await members.exchange()).toBe(2);
  expect([members.results, members.timers.pending]).toEqual([[33, 33], 0]);
});

test("renewals beyond the limit of a batch form another", async () => {
  const members = new Members();
  const ids = Array.from({ length: BATCH_RENEWALS_MAX + 1 }, (_, at) => BigInt(at));
  await members.renew(...ids);
  expect(await members.exchange()).toBe(2);
  expect(members.results).toEqual(ids.map(ttlOf));
});

test("a renewal never gets the response to an earlier one, also after a restart", async () => {
  const members = new Members();
  await members.renew(5n);
  await members.deliver();
  const response = members.messages.splice(0);
  await members.renew(5n);
  await members.deliver(response);
  members.start(FOLLOWER);
  await members.renew(5n);
  await members.deliver(response);
  expect(members.results).toEqual([5, PENDING, PENDING]);
});

test("a renewal that waits for a revoke, or is rejected, is undecided and delays no other", async () => {
  const waiting: Parameters<Renew>[1][] = [];
  const members = new Members((id, waiter) => {
    if (id === 1n) waiting.push(waiter);
    else if (id === 2n) waiter.failed(rpcErrors.noLeader);
    else renewsAll(id, waiter);
  });
  await members.renew(1n, 2n, 3n);
  await members.exchange();
  expect(members.results).toEqual([undefined, undefined, 3]);
  expect(waiting.map(({ isOver }) => isOver)).toEqual([true]);
});

test("a leader that takes no batches leaves all undecided at once", async () => {
  const members = new Members();
  members.sending = "unsupported";
  await members.renew(1n, 2n);
  expect(members.results).toEqual([undefined, undefined]);
  expect(members.timers.pending).toBe(0);
});

test.each([0, 1])("a batch is sent again if message %i is lost", async (lost) => {
  const members = new Members();
  await members.renew(4n);
  if (lost === 1) await members.deliver();
  members.messages.length = 0;
  await members.advance(RESEND_MS);
  await members.exchange();
  expect(members.results).toEqual([4]);
});

test("a batch at a silent leader goes to the next one as soon as that is reachable", async () => {
  const members = new Members(() => {});
  await members.renew(4n, 5n);
  await members.exchange();
  members.leader = 3n;
  members.sending = "unreachable";
  await members.advance(2 * RESEND_MS);
  expect(members.results).toEqual([PENDING, PENDING]);
  members.sending = "sent";
  await members.advance(RETRY_MS);
  await members.exchange();
  expect([members.results, members.overdue.size]).toEqual([[33, 33], 0]);
});

test("a batch that was sent twice without a response is overdue", async () => {
  const members = new Members();
  await members.renew(4n, 5n);
  await members.advance(RESEND_MS);
  expect([...members.overdue]).toEqual([]);
  await members.advance(RESEND_MS);
  expect([...members.overdue]).toEqual([4n, 5n]);
  await members.exchange();
  expect(members.results).toEqual([4, 5]);
});

test("renewals do not each dial a leader that is unreachable", async () => {
  const members = new Members();
  members.sending = "unreachable";
  await members.renew(4n);
  await members.advance(TIMEOUT_MS - RETRY_MS);
  expect([members.results, members.overdue.size]).toEqual([[PENDING], 0]);
});

test.each([
  ["sent", "timed out"],
  ["unreachable", undefined],
] as const)(
  "if the leader is lost after the attempt %j, the result is %j",
  async (first, result) => {
    const members = new Members();
    members.sending = first;
    await members.renew(4n);
    members.leader = 0n;
    members.sending = "unreachable";
    await members.advance(TIMEOUT_MS + RETRY_MS);
    expect([members.results, members.overdue.size]).toEqual([[result], 0]);
  },
);

test("a response counts even if the batch was sent again meanwhile", async () => {
  const members = new Members();
  await members.renew(4n);
  await members.deliver();
  const response = members.messages.splice(0);
  await members.advance(3 * RESEND_MS);
  await members.deliver(response);
  expect(members.results).toEqual([4]);
  expect(await members.exchange()).toBe(3);
  expect(members.timers.pending).toBe(0);
});

test("behind a silent leader, batches are limited and each renewal has its own timeout", async () => {
  const members = new Members();
  const count = BATCHES_MAX + 10;
  for (let id = 0; id < count; id++) {
    await members.renew(BigInt(id));
    await members.advance(2 * RETRY_MS);
  }
  expect(new Set(members.messages.map(({ bytes }) => bytes.join())).size).toBe(BATCHES_MAX);
  await members.advance(TIMEOUT_MS - (count + 1) * 2 * RETRY_MS);
  for (let expired = 0; expired <= count; expired++) {
    expect(members.results.filter((result) => result === "timed out")).toHaveLength(expired);
    await members.advance(2 * RETRY_MS);
  }
  expect(members.timers.pending).toBe(0);
});

test("batches at a silent leader do not delay renewals at the next", async () => {
  const members = new Members(() => {});
  for (let count = 0; count <= BATCHES_MAX; count++) await members.renew(1n);
  members.leader = 3n;
  await members.advance(RETRY_MS);
  await members.renew(2n);
  await members.exchange();
  expect(members.results).toEqual([...Array(BATCHES_MAX).fill(PENDING), 33, 33]);
});

test("renewals that waited for the limit leave together with the first response", async () => {
  const members = new Members();
  const ids = Array.from({ length: BATCHES_MAX + 10 }, (_, at) => BigInt(at));
  for (const id of ids) await members.renew(id);
  expect(await members.exchange()).toBe(BATCHES_MAX);
  expect(await members.exchange()).toBe(1);
  expect(members.results).toEqual(ids.map(ttlOf));
});

test.each([
  ["no lease", 1, 16],
  ["a part of a number", 1, 25],
  ["too many leases", 1, 8 * (BATCH_RENEWALS_MAX + 3)],
  ["an unknown kind", 3, 24],
])("a message with %s renews nothing", (_, kind, size) => {
  const renewed: bigint[] = [];
  const leader = new Members().start(2n, (id) => void renewed.push(id));
  const bytes = Buffer.alloc(size).fill(kind, 7, 8);
  expect(() => leader.receive(FOLLOWER, bytes)).toThrow(FrameError);
  expect(renewed).toEqual([]);
});
