// SPDX-License-Identifier: Apache-2.0
//
// The thread that writes and syncs the WAL.

import fs from "node:fs";
import { parentPort, receiveMessageOnPort, workerData } from "node:worker_threads";
import { failpoint } from "../base/failpoint.ts";
import { invariant } from "../base/invariant.ts";
import { errorCode } from "../base/system-error.ts";
import { waitWhile } from "../base/wait-while.ts";
import { ZeroBlocks } from "../base/zero-blocks.ts";
import { collectGarbage } from "./memory.ts";
import { type Area, after, Word, type WriteControlBlock } from "./write-control-block.ts";

const port = parentPort;
invariant(port !== null, "the WAL is written by a thread of its own");
const { control }: { control: WriteControlBlock } = workerData;
const { words, numbers } = control;
let area: Area = workerData.area;
/** Reused, since this thread allocates too little for its garbage to be collected soon. */
let zeroBlock = new Uint8Array();
const zeroBlocks = new ZeroBlocks(() => performance.now());

function write(): void {
  const descriptor = words[Word.descriptor] ?? -1;
  const length = words[Word.length] ?? 0;
  const zeros = words[Word.zeros] ?? 0;
  const position = numbers[0] ?? 0;
  const beganMs = performance.now();
  let done = 0;
  while (done < length) {
    done += fs.writeSync(descriptor, area, done, length - done, position + done);
  }
  if (zeros > 0) fill(descriptor, position + length, zeros);
  numbers[1] = performance.now() - beganMs;
  numbers[2] = 0;
  if (words[Word.isDurable] !== 1) return;
  const syncBeganMs = performance.now();
  failpoint("walBeforeSync");
  fs.fdatasyncSync(descriptor);
  failpoint("walAfterSync");
  numbers[2] = performance.now() - syncBeganMs;
}

function writeReceipt(): void {
  const length = words[Word.receiptLength] ?? 0;
  if (length === 0) return;
  fs.writeSync(words[Word.receiptDescriptor] ?? -1, area, words[Word.length], length, 0);
}

function fill(descriptor: number, position: number, length: number): void {
  try {
    if (zeroBlock.length < length) zeroBlock = new Uint8Array(length);
    for (const { at, bytes } of zeroBlocks.of(position, length))
      fs.writeSync(descriptor, zeroBlock, 0, bytes, at);
  } catch {
    // This only makes later syncs slower. If the disk is full, the next record reports it.
  }
}

for (let before = Atomics.load(words, Word.done); ;) {
  waitWhile(words, Word.asked, before);
  const job = after(before);
  const hasNewArea = Atomics.exchange(words, Word.hasNewArea, 0) === 1;
  if (hasNewArea) {
    for (;;) {
      const next = receiveMessageOnPort(port);
      if (next === undefined) break;
      area = next.message;
    }
  }
  words[Word.errorBytes] = 0;
  try {
    write();
    writeReceipt();
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    const text = Buffer.from(JSON.stringify({ code: errorCode(error), message }));
    area.set(text);
    words[Word.errorBytes] = text.length;
  }
  Atomics.store(words, Word.done, job);
  Atomics.notify(words, Word.done);
  if (Atomics.compareExchange(words, Word.awaited, job, 0) === job) port.postMessage(0);
  before = job;
  // V8 does not count shared memory, so the old area would stay.
  if (hasNewArea) collectGarbage();
}
