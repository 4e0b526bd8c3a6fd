// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from "vitest";
import {
  Etcd,
  GrpcCode,
  LeaseLostError,
  LeaseService,
  RpcError,
  TimeoutError,
} from "../../../src/library/client.ts";
import { type RunningEtcd, startEtcd } from "../../../src/library/embed.ts";
import { transports } from "../../support/harness/transports.ts";

describe.each(transports)("on $transport", ({ transport }) => {
  let server: RunningEtcd;
  let etcd: Etcd;

  beforeAll(async () => {
    server = await startEtcd();
    etcd = new Etcd(server, { transport, timeoutMs: 30_000 });
  });
  afterAll(async () => {
    etcd.close();
    await server.stop();
  });
  afterEach(() => void vi.restoreAllMocks());

  /** Runs `read` as if synchronous work had taken this long: no timer has fired. */
  function afterBlocking<T>(ms: number, read: () => T): T {
    const clock = vi.spyOn(performance, "now").mockReturnValue(performance.now() + ms);
    try {
      return read();
    } finally {
      clock.mockRestore();
    }
  }

  test("a loss that a timer of Node reports is a LeaseLostError, and still an AbortError", async () => {
    const led = etcd.election("wrapped").campaign("me", async ({ signal }) => {
      await etcd.deleteAll({ prefix: "wrapped/" });
      await pause(3_600_000, undefined, { signal });
    });
    await expect(led).rejects.toBeInstanceOf(LeaseLostError);
    const cause = expect.any(LeaseLostError);
    await expect(led).rejects.toMatchObject({ name: "AbortError", code: "ABORT_ERR", cause });
  });

  test("the caller's own AbortError keeps its class", async () => {
    class Aborted extends Error {
      override name = "AbortError";
    }
    const locked = etcd.lock("own-error", async ({ signal }) => {
      const aborted = once(signal, "abort");
      await etcd.deleteAll({ prefix: "own-error/" });
      await aborted;
      throw new Aborted("stopped", { cause: signal.reason });
    });
    await expect(locked).rejects.toBeInstanceOf(Aborted);
  });

  test("work that blocks the event loop beyond the TTL sees the loss, and so does its caller", async () => {
    const seen: boolean[] = [];
    const locked = etcd.lock("blocked", ({ signal }) => {
      seen.push(afterBlocking(1000, () => signal.aborted));
      seen.push(afterBlocking(10_000, () => signal.aborted));
    });
    await expect(locked).rejects.toThrow(LeaseLostError);
    expect(seen).toEqual([false, true]);
    await using lease = await etcd.lease(10);
    expect(() => afterBlocking(10_000, () => lease.signal.throwIfAborted())).toThrow(
      LeaseLostError,
    );
  });

  test("a step of the wall clock does not end a lock", async () => {
    await using lock = await etcd.lock("stepped");
    const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 3_600_000);
    const { aborted } = lock.signal;
    clock.mockRestore();
    expect(aborted).toBe(false);
  });

  test("a deleted key is reported without a read", async () => {
    await using holder = new Etcd(server, { transport });
    const lock = await holder.lock("deleted");
    vi.spyOn(holder.client, "call").mockReturnValue(new Promise(() => {}));
    const aborted = once(lock.signal, "abort");
    await etcd.deleteAll({ prefix: "deleted/" });
    await aborted;
    expect(lock.signal.reason).toBeInstanceOf(LeaseLostError);
  });

  test("a deleted key is reported at the end of the work, even if its event is late", async () => {
    await using holder = new Etcd(server, { transport });
    const open = holder.client.resumableStream.bind(holder.client);
    vi.spyOn(holder.client, "resumableStream").mockImplementation((path, options) =>
      path.endsWith("/Watch") ? new Promise(() => {}) : open(path, options),
    );
    const locked = holder.lock("late", () => etcd.deleteAll({ prefix: "late/" }));
    await expect(locked).rejects.toThrow(LeaseLostError);
  });

  test("a rejected watch does not lose a lock; a deleted key does, and ends the lease", async () => {
    await using holder = new Etcd(server, { transport, timeoutMs: 30_000 });
    const open = holder.client.resumableStream.bind(holder.client);
    let watches = 0;
    vi.spyOn(holder.client, "resumableStream").mockImplementation((path, options) =>
      path.endsWith("/Watch") && watches++ === 0
        ? Promise.reject(new RpcError(GrpcCode.failedPrecondition, "rejected"))
        : open(path, options),
    );
    const lock = await holder.lock("rejected", { ttl: 600 });
    await expect.poll(() => watches).toBe(2);
    expect(lock.signal.aborted).toBe(false);
    const [entry] = await etcd.getAll({ prefix: "rejected/" });
    await etcd.deleteAll({ prefix: "rejected/" });
    const lease = () => etcd.client.call(LeaseService.leaseTimeToLive, { ID: entry?.lease });
    await expect.poll(lease).toMatchObject({ TTL: -1 });
    expect(lock.signal.reason).toBeInstanceOf(LeaseLostError);
  });

  test("a timeout of 0 takes a free lock, and leaves the queue of a held one", async () => {
    for (let count = 0; count < 10; count++) await etcd.lock("try", () => {}, { timeoutMs: 0 });
    await using _ = await etcd.lock("try", { timeoutMs: 0 });
    await expect(etcd.lock("try", { timeoutMs: 0 })).rejects.toThrow(TimeoutError);
    expect(await etcd.count({ prefix: "try/" })).toBe(1);
  });
});
