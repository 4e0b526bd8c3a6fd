// SPDX-License-Identifier: Apache-2.0

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const MODULE = JSON.stringify(import.meta.resolve("./incremental-collection.ts"));
/** Collects at once, where V8 would wait for seconds. */
const PROGRAM = `
  import vm from "node:vm";
  import { syncBuiltinESMExports } from "node:module";
  const { measureMemory } = vm;
  let count = 0;
  vm.measureMemory = () => (count++, measureMemory({ execution: "eager" }));
  syncBuiltinESMExports();
  const { allowIncrementalCollection, collectIncrementally } = await import(${MODULE});
  const alive = setInterval(() => {}, 1000);
  const step = async (name, isInUse = false) => {
    await Promise.all([collectIncrementally(isInUse), collectIncrementally(isInUse)]);
    console.log(name, count);
  };
  globalThis.kept = [new Uint8Array(2 ** 25)];
  await collectIncrementally(true);
  kept.push(new Uint8Array(2 ** 25));
  await step("embedded", true);
  allowIncrementalCollection();
  await step("allowed");
  kept.push(new Uint8Array(2 ** 25));
  await step("grown");
  await step("unchanged");
  await step("lean", true);
  kept.push(Array.from({ length: 10 }, () => new Array(2 ** 20).fill(0.5)));
  await step("grown");
  kept.push(new Uint8Array(2 ** 20));
  await step("large", true);
  clearInterval(alive);`;

test("a thread that takes part collects once after each growth, and a lean heap of a member in use each time, without a warning", async () => {
  const result = await promisify(execFile)(process.execPath, [
    "--input-type=module",
    "-e",
    PROGRAM,
  ]);
  const stdout = "embedded 0\nallowed 0\ngrown 1\nunchanged 1\nlean 2\ngrown 3\nlarge 3\n";
  expect(result).toEqual({ stdout, stderr: "" });
});
