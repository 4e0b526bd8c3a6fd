// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import { Writable } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { FlushQueue } from "./flush-queue.ts";
import { BURST_BYTES, Output, OutputPool } from "./output.ts";

/** An output whose socket passes each write's completion to `written`. */
function outputTo(written: (done: () => void) => void) {
  const socket = new Writable({ write: (_bytes, _encoding, done) => written(done) });
  const pool = new OutputPool();
  const share = { pool, flushQueue: new FlushQueue(), backlogBytesMax: 2 ** 30 };
  const output = new Output(socket as Socket, share, () => {});
  const sendBurst = (): Buffer => {
    output.reserve(BURST_BYTES);
    const { buffer } = output;
    output.position = BURST_BYTES;
    output.flush();
    return buffer;
  };
  return { pool, sendBurst };
}

test("a buffer that the kernel has copied is reused at once, and enters the pool once", async () => {
  const { pool, sendBurst } = outputTo((done) => done());
  const buffer = sendBurst();
  expect(sendBurst() === buffer).toBe(true);
  await nextTurn();
  expect(pool.take(BURST_BYTES) === buffer).toBe(true);
  expect(pool.take(BURST_BYTES) === buffer).toBe(false);
});

test("a buffer that waits in the socket is reused only after its write", () => {
  const waiting: (() => void)[] = [];
  const { pool, sendBurst } = outputTo((done) => waiting.push(done));
  const buffer = sendBurst();
  expect(pool.take(BURST_BYTES) === buffer).toBe(false);
  waiting[0]?.();
  expect(pool.take(BURST_BYTES) === buffer).toBe(true);
});
