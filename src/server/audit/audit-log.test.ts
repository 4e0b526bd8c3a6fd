// SPDX-License-Identifier: Apache-2.0

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { AuditLog, BUFFER_BYTES_MAX, FLUSH_MS, RETRY_MS, STALL_MS } from "./audit-log.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const LARGE = `,"op":"put","key":"${"k".repeat(64 * 1024)}"`;

function rig() {
  const disk = { before: (): Promise<void> | void => {}, lines: [] as Record<string, unknown>[] };
  const messages: string[] = [];
  const after = (ms: number, run: () => void) => {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  };
  const append = async (bytes: Uint8Array): Promise<void> => {
    await disk.before();
    for (const line of String(bytes).trimEnd().split("\n")) disk.lines.push(JSON.parse(line));
  };
  const log = new AuditLog({
    file: { append },
    readPrefixes: [],
    memberId: 1n,
    clock: { unixMs: Date.now, monotonicMs: Date.now },
    timers: { after, every: after, soon: (run) => after(0, run) },
    logger: { enabled: () => true, log: (_, __, message) => void messages.push(message) },
  });
  return { disk, log, messages };
}

test("lines are written in time, also those that arrive during a slow write", async () => {
  const { disk, log } = rig();
  const slow = Promise.withResolvers<void>();
  disk.before = () => slow.promise;
  await vi.advanceTimersByTimeAsync(FLUSH_MS);
  log.add(',"op":"put"');
  await vi.advanceTimersByTimeAsync(FLUSH_MS);
  slow.resolve();
  await vi.advanceTimersByTimeAsync(1);
  expect(disk.lines).toMatchObject([{ op: "audit.start" }, { op: "put" }]);
});

test.each(["full", "stalled"])(
  "with a %s disk, each line is written once or counted",
  async (fault) => {
    const { disk, log } = rig();
    const stall = Promise.withResolvers<void>();
    disk.before = () => (fault === "full" ? Promise.reject(new Error("no space")) : stall.promise);
    await vi.advanceTimersByTimeAsync(FLUSH_MS + STALL_MS);
    expect([log.isFailing, log.isWritable]).toEqual([true, false]);
    for (let at = 0; at < 300; at++) log.add(LARGE);
    expect(log.recorded).toBe(BUFFER_BYTES_MAX / (64 * 1024));
    disk.before = () => {};
    stall.resolve();
    await vi.advanceTimersByTimeAsync(2 * RETRY_MS);
    expect([log.isFailing, log.isWritable]).toEqual([false, true]);
    expect(disk.lines).toHaveLength(1 + log.recorded + 1);
    expect(disk.lines.at(-1)).toMatchObject({ op: "audit.dropped", dropped: 300 - log.recorded });
  },
);

test("a stop does not wait for a stalled disk for ever", async () => {
  const { disk, log, messages } = rig();
  disk.before = () => new Promise(() => {});
  await Promise.all([log.close(), vi.advanceTimersByTimeAsync(STALL_MS)]);
  expect(messages).toEqual(["stopped with unwritten audit records"]);
});
