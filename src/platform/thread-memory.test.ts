// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { expect, onTestFinished, test } from "vitest";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { LMDB_BUFFER_BYTES, sampleWorkers, trackWorkers, workerMemory } from "./thread-memory.ts";
import { WriteThread } from "./write-thread.ts";

const MIB = 1024 * 1024;

async function buffersOf(name: string): Promise<number | undefined> {
  await sampleWorkers();
  return workerMemory().find((each) => each.name === name)?.bufferBytes;
}

test("lmdb allocates the buffer that the metrics leave out, and a thread that ended is not listed", async () => {
  trackWorkers();
  const program = `const { parentPort } = require("node:worker_threads");
    parentPort.on("message", (name) => parentPort.postMessage(typeof require(name)));`;
  const worker = new Worker(program, { eval: true, name: "loader" });
  onTestFinished(async () => void (await worker.terminate()));
  const afterLoading = async (name: string): Promise<number> => {
    worker.postMessage(name);
    await once(worker, "message");
    return (await buffersOf("loader")) ?? Number.NaN;
  };
  const before = await afterLoading("node:fs");
  const rest = (await afterLoading("lmdb")) - before - LMDB_BUFFER_BYTES;
  expect(Math.abs(rest)).toBeLessThan(2 * MIB);
  await worker.terminate();
  expect(await buffersOf("loader")).toBeUndefined();
});

test("the WAL's thread leaves no garbage when it writes zeros", async () => {
  trackWorkers();
  const [thread, descriptor] = [new WriteThread(), openSync(join(tempDir(), "log"), "w")];
  thread.use(thread);
  onTestFinished(() => {
    thread.leave(thread);
    closeSync(descriptor);
  });
  const job = { descriptor, bytes: Buffer.of(1), position: 0, zeros: MIB / 4, isDurable: false };
  await thread.run(job, 0);
  const before = (await buffersOf("log")) ?? Number.NaN;
  for (let count = 0; count < 20; count++) await thread.run(job, 0);
  expect(((await buffersOf("log")) ?? Number.NaN) - before).toBeLessThan(MIB);
});
