// SPDX-License-Identifier: Apache-2.0

import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { KVService } from "../api/gen/etcdserverpb.ts";
import { Client } from "./client.ts";
import { PENDING_MAX } from "./dialler.ts";
import type { Transport } from "./transport.ts";

let pending: number;
let dials: number;
let client: Client;

/** Every dial is black-holed. */
const dialer: Transport = () => {
  dials++;
  pending++;
  return {
    socket: undefined,
    start: () => expect.unreachable(),
    setRef: () => {},
    destroy: () => void pending--,
  };
};

beforeEach(() => {
  vi.useFakeTimers();
  [pending, dials] = [0, 0];
  client = new Client({ endpoints: ["a.invalid:1", "b.invalid:1"], dialer });
});

afterEach(() => {
  client.close();
  vi.useRealTimers();
});

async function callFor(ms: number): Promise<void> {
  const call = client.call(KVService.range, {}, { deadlineMs: Date.now() + ms });
  await Promise.all([expect(call).rejects.toThrow("deadline"), vi.advanceTimersByTimeAsync(ms)]);
}

test("while a call waits, attempts overlap, up to a limit, and become rarer", async () => {
  await callFor(4000);
  expect(dials).toBeGreaterThanOrEqual(2 * 3);
  expect(pending).toBe(dials);
  await callFor(56_000);
  expect(pending).toBeLessThanOrEqual(2 * PENDING_MAX);
  expect(dials).toBeLessThanOrEqual(2 * 19);
});

test("without a call, the dials of all clients pause together, so that the process can exit", async () => {
  for (let count = 0; count < 4; count++) {
    const earlier = client;
    onTestFinished(() => earlier.close());
    client = new Client({ endpoints: ["a.invalid:1", "b.invalid:1"], dialer });
    await callFor(1100);
  }
  let longest = 0;
  for (let ms = 0, since = 0; ms < 60_000; ms += 100) {
    await vi.advanceTimersByTimeAsync(100);
    since = pending > 0 ? since + 100 : 0;
    longest = Math.max(longest, since);
  }
  expect(longest).toBeLessThanOrEqual(2500);
  expect(dials).toBeGreaterThan(20);
});

test("a client that is not used for five minutes stops dialling until its next call", async () => {
  await callFor(100);
  await vi.advanceTimersByTimeAsync(330_000);
  expect([pending, vi.getTimerCount()]).toEqual([0, 0]);
  await callFor(100);
  expect(pending).toBe(2);
});
