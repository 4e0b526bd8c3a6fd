// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { withThreadFault } from "../../test/support/harness/thread-faults.ts";
import { THREAD_FAULTS } from "../../test/support/harness/unreliable-atomics.ts";
import { WriteThread } from "./write-thread.ts";

const LONG_MS = 60_000;
const rest = { zeros: 0, isDurable: true };

function bench() {
  const path = join(tempDir(), "log");
  const descriptor = openSync(path, "w+");
  const thread = new WriteThread();
  thread.use(thread);
  onTestFinished(() => {
    thread.leave(thread);
    closeSync(descriptor);
  });
  return { path, descriptor, thread };
}

test("a caller with patience finds the write done, one without gets a promise", async () => {
  const { path, descriptor, thread } = bench();
  const first = { ...rest, descriptor, bytes: Buffer.from("one "), position: 0 };
  expect(thread.run(first, LONG_MS)).toBeTypeOf("number");
  expect(readFileSync(path, "latin1")).toBe("one ");
  const second = { ...first, bytes: Buffer.from("two"), position: 4, zeros: 2 };
  expect(await thread.run(second, 0)).toBeTypeOf("number");
  expect(readFileSync(path, "latin1")).toBe("one two\0\0");
});

test("hundreds of orders in turn, waited for and not, end in their order", async () => {
  const { path, descriptor, thread } = bench();
  let text = "";
  for (let at = 0; at < 500; at++) {
    const bytes = Buffer.from(`${at},`);
    const order = { ...rest, isDurable: at % 50 === 0, descriptor, bytes, position: text.length };
    // The shortest patience ends about when the write does.
    await thread.run(order, [0, 0.01, LONG_MS][at % 3] ?? 0);
    text += `${at},`;
    expect(readFileSync(path, "latin1")).toBe(text);
  }
});

test("batches beyond the shared memory are written whole, and small ones after them", async () => {
  const { path, descriptor, thread } = bench();
  const large = Buffer.alloc(9_000_000, "x");
  await thread.run({ ...rest, descriptor, bytes: large, position: 0 }, 0);
  const end = { ...rest, descriptor, bytes: Buffer.from("end"), position: large.length };
  // The large area is released on the way.
  for (let count = 0; count < 70; count++) thread.run({ ...end, isDurable: false }, LONG_MS);
  expect(readFileSync(path).equals(Buffer.concat([large, Buffer.from("end")]))).toBe(true);
});

test("an error of the system comes with its code, and the next order is not affected", async () => {
  const { descriptor, thread } = bench();
  const bad = { ...rest, descriptor: 1_000_000, bytes: Buffer.from("x"), position: 0 };
  expect(() => thread.run(bad, LONG_MS)).toThrow(expect.objectContaining({ code: "EBADF" }));
  // Without patience it throws or rejects, depending on how soon the thread is done.
  await expect(async () => thread.run(bad, 0)).rejects.toMatchObject({ code: "EBADF" });
  expect(thread.run({ ...bad, descriptor }, LONG_MS)).toBeTypeOf("number");
});

test.each(THREAD_FAULTS)(
  "with %s wake-ups each write is done once, before it is acknowledged",
  async (fault) => {
    withThreadFault(fault, "write-loop");
    const { path, thread } = bench();
    // Appending ignores the position, so a repeated write shows.
    const descriptor = openSync(path, "a");
    onTestFinished(() => closeSync(descriptor));
    let text = "";
    for (let at = 0; at < 150; at++) {
      const bytes = Buffer.from(`${at},`);
      const write = { ...rest, isDurable: false, descriptor, bytes, position: text.length };
      await thread.run(write, [0, 0.01, LONG_MS][at % 3] ?? 0);
      text += `${at},`;
      expect(readFileSync(path, "latin1")).toBe(text);
    }
  },
);

test("the duration of a sync is the thread's, without the wait for the event loop", async () => {
  const { descriptor, thread } = bench();
  const durations: number[] = [];
  const synced = (durationMs: number): void => void durations.push(durationMs);
  const order = { ...rest, descriptor, bytes: Buffer.from("a"), position: 0, synced };
  await thread.run(order, 0);
  await thread.run({ ...order, isDurable: false }, 0);
  expect(durations[0]).toBeGreaterThan(0);
  expect(durations[1]).toBe(0);
});
