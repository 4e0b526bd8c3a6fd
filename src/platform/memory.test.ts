// SPDX-License-Identifier: Apache-2.0

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const program = `
  import { once } from "node:events";
  import { Worker } from "node:worker_threads";
  import * as memory from ${JSON.stringify(new URL("./memory.ts", import.meta.url))};
  const thread = "require('node:worker_threads').parentPort.postMessage(require('node:v8').getHeapStatistics().heap_size_limit)";
  const heapLimit = async () => (await once(new Worker(thread, { eval: true, execArgv: [] }), "message"))[0];
  const before = await heapLimit();
  memory.limitNurseries(1);
  memory.setHeapGrowth(100);
  const garbage = new WeakRef({});
  const isLimited = (await heapLimit()) < before;
  memory.collectGarbage(true);
  console.log(JSON.stringify({ isLimited, isCollected: garbage.deref() === undefined }));
`;

// In a process of its own: the flags apply to all of its threads, and V8 reports unknown ones on stderr.
test("V8 knows the flags that size and collect heaps", async () => {
  const flags = ["--no-warnings", "--input-type=module", "--eval", program];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, flags);
  expect(stderr).toBe("");
  expect(JSON.parse(stdout)).toEqual({ isLimited: true, isCollected: true });
});
