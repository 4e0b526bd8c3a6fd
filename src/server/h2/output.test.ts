// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import { Writable } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  FLAG_ACK,
  FRAME_DATA,
  FRAME_HEADER_BYTES,
  FRAME_PING,
  FRAME_WINDOW_UPDATE,
  PING_BYTES,
} from "../../api/http2/frames.ts";
import { DELAY_MS_MAX, FlushQueue, LONG_DELAY_MS_MAX } from "./flush-queue.ts";
import { BANDWIDTH_BYTES, BANDWIDTH_PING, BURST_BYTES, Output, OutputPool } from "./output.ts";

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

/** An output, and the frames of each of its writes: "ack N" for ping N, else "other". */
function recorded() {
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const writes: string[][] = [];
  const write = (bytes: Buffer, _encoding: string, done: () => void): void => {
    const frames: string[] = [];
    for (let at = 0; at < bytes.length; at += FRAME_HEADER_BYTES + bytes.readUIntBE(at, 3)) {
      const isAck = bytes[at + 3] === FRAME_PING && bytes[at + 4] === FLAG_ACK;
      frames.push(isAck ? `ack ${bytes[at + FRAME_HEADER_BYTES]}` : "other");
    }
    writes.push(frames);
    done();
  };
  const share = { pool: new OutputPool(), flushQueue: new FlushQueue(), backlogBytesMax: 2 ** 30 };
  const output = new Output(new Writable({ write }) as Socket, share, () => {});
  const ping = (number: number, mayWait: boolean): Promise<void> => {
    output.acknowledgePing(new Uint8Array(PING_BYTES).fill(number), mayWait);
    output.flush();
    return nextTurn();
  };
  return { output, writes, ping };
}

test("a ping's acknowledgement follows the next output in its write, and is sent once", async () => {
  const { output, writes, ping } = recorded();
  await ping(1, true);
  expect(writes).toEqual([]);
  output.number(FRAME_WINDOW_UPDATE, 0, 1);
  await nextTurn();
  vi.advanceTimersByTime(DELAY_MS_MAX);
  await nextTurn();
  expect(writes).toEqual([["other", "ack 1"]]);
});

test("without further output it is sent after the delay", async () => {
  const { writes, ping } = recorded();
  for (const number of [1, 2]) {
    await ping(number, true);
    vi.advanceTimersByTime(DELAY_MS_MAX);
    await nextTurn();
  }
  expect(writes).toEqual([["ack 1"], ["ack 2"]]);
});

test("a ping that may not wait is acknowledged at once, after the earlier one", async () => {
  const { writes, ping } = recorded();
  await ping(1, true);
  await ping(2, false);
  expect(writes).toEqual([["ack 1", "ack 2"]]);
});

/** A connection whose client is grpc-go. `respond` returns whether that write has an acknowledgement. */
function estimating() {
  const { output, writes } = recorded();
  const respond = async (bytes: number): Promise<boolean> => {
    output.frame(FRAME_DATA, 0, 1, new Uint8Array(bytes));
    await nextTurn();
    return writes.splice(0).flat().includes("ack 2");
  };
  return { output, writes, respond, ping: () => output.acknowledgePing(BANDWIDTH_PING, true) };
}

test("the acknowledgement of grpc-go's estimate waits for much output, and the next one only for any", async () => {
  const { respond, ping } = estimating();
  ping();
  vi.advanceTimersByTime(DELAY_MS_MAX);
  expect(await respond(BANDWIDTH_BYTES / 4)).toBe(false);
  expect(await respond(BANDWIDTH_BYTES / 4)).toBe(false);
  expect(await respond(BANDWIDTH_BYTES / 2)).toBe(true);
  ping();
  expect(await respond(1)).toBe(true);
});

test("without much output, it is sent after the long delay", async () => {
  const { writes, ping } = estimating();
  ping();
  vi.advanceTimersByTime(LONG_DELAY_MS_MAX);
  await nextTurn();
  expect(writes).toEqual([["ack 2"]]);
});

test("a keep-alive behind it is acknowledged within the short delay, and in order", async () => {
  const { output, writes, ping } = estimating();
  ping();
  output.acknowledgePing(new Uint8Array(PING_BYTES), true);
  vi.advanceTimersByTime(DELAY_MS_MAX);
  await nextTurn();
  expect(writes.flat()).toEqual(["ack 2", "ack 0"]);
});
