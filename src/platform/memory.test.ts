// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { orLeftOut } from "../../test/support/harness/left-out.ts";
import { cgroupLimitBytes } from "./memory.ts";

/** In a process of its own: flags apply to all of its threads, and V8 reports unknown ones on stderr. */
async function run(program: string, v8Flags: readonly string[] = []): Promise<unknown> {
  const memory = `import * as memory from ${JSON.stringify(new URL("./memory.ts", import.meta.url))};`;
  const flags = [...v8Flags, "--no-warnings", "--eval", memory + program];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, flags);
  expect(stderr).toBe("");
  return JSON.parse(stdout);
}

test("V8 knows the flags that limit and collect heaps", async () => {
  const result = await run(`
    import { once } from "node:events";
    import { Worker } from "node:worker_threads";
    const thread = "require('node:worker_threads').parentPort.postMessage(require('node:v8').getHeapStatistics().heap_size_limit)";
    const heapLimit = async () => (await once(new Worker(thread, { eval: true, execArgv: [] }), "message"))[0];
    const before = await heapLimit();
    memory.limitNurseries(1);
    const garbage = new WeakRef({});
    const isLimited = (await heapLimit()) < before;
    memory.collectGarbage();
    console.log(JSON.stringify({ isLimited, isCollected: garbage.deref() === undefined }));
  `);
  expect(result).toEqual({ isLimited: true, isCollected: true });
});

test("optimized code outlasts collections during which its class has no object", async () => {
  const program = (setup: string) => `
    import { measureMemory } from "node:vm";
    ${setup}
    memory.setV8Flag("--allow-natives-syntax");
    const v8 = (name) => new Function("f", "return %" + name + "(f)");
    globalThis.Call = class { constructor() { this.id = 1; } };
    const idOf = (call) => call.id;
    for (const step of ["PrepareFunctionForOptimization", "OptimizeFunctionOnNextCall"]) {
      v8(step)(idOf);
      (() => [idOf(new Call()), idOf(new Call())])();
    }
    for (let count = 0; count < 10; count++) await measureMemory({ execution: "eager" });
    console.log(v8("ActiveTierIsTurbofan")(idOf));
  `;
  // With marking on other threads, the outcome depends on their timing.
  const staysOptimized = (setup: string) => run(program(setup), ["--no-concurrent-marking"]);
  expect(await staysOptimized("memory.keepOptimizedCode();")).toBe(true);
  expect(await staysOptimized("")).toBe(false);
});

test("a frozen young generation keeps its size, and another one grows", async () => {
  const growth = (setup: string, meanwhile = "") =>
    run(`
    import { getHeapSpaceStatistics } from "node:v8";
    const bytes = () => getHeapSpaceStatistics().find((it) => it.space_name === "new_space").space_size;
    memory.setHeapGrowth(100);
    ${setup}
    const kept = [];
    for (let at = 0; at < 4_000_000; at++) {
      kept[at % 100_000] = { at };
      if (at % 10_000 === 0) { ${meanwhile} }
    }
    console.log(bytes() / 2 ** 20);
  `);
  expect(await growth("memory.freezeNursery();")).toBeLessThanOrEqual(8);
  expect(await growth("memory.freezeNursery(); memory.adjustNursery(false);")).toBeGreaterThan(16);
  const light = await growth("memory.freezeNursery();", "memory.adjustNursery(true);");
  expect(light).toBeGreaterThan(8);
  expect(light).toBeLessThanOrEqual(16);
});

test.each([[[]], [["--expose-gc"]]])(
  "a collection leaves V8's flags %j as they are",
  async (flags) => {
    const program = `import { cachedDataVersionTag } from "node:v8";
    import { runInNewContext } from "node:vm";
    const state = () => cachedDataVersionTag() + runInNewContext("typeof gc");
    const before = state();
    console.log(JSON.stringify([memory.collectGarbage(), state() === before]));`;
    expect(await run(program, flags)).toEqual([true, true]);
  },
);

test.runIf(process.platform === "linux")(
  "the WAL's thread frees the memory of large batches",
  async () => {
    const keptMib = await run(`
    import { openSync } from "node:fs";
    import { WriteThread } from ${JSON.stringify(new URL("./write-thread.ts", import.meta.url))};
    const [thread, descriptor, large] = [new WriteThread(), openSync("/dev/null", "w"), Buffer.alloc(6e6, 1)];
    const write = (length) => thread.run({ descriptor, bytes: large.subarray(0, length), position: 0, zeros: 0 }, 0);
    await write(1);
    const before = memory.anonymousBytes();
    for (let job = 0; job < 1600; job++) await write(job % 100 === 0 ? large.length : 1);
    for (let pass = 0; pass < 2; pass++) memory.collectGarbage();
    memory.trimAllocator();
    console.log((memory.anonymousBytes() - before) / 2 ** 20);
  `);
    expect(keptMib).toBeLessThan(40);
  },
);

const { glibcVersionRuntime } = (process.report.getReport() as { header: Record<string, unknown> })
  .header;

test.runIf(orLeftOut(glibcVersionRuntime !== undefined, "only glibc has malloc_trim"))(
  "a trim returns free memory between used blocks",
  async () => {
    const returnedMib = await run(`
    const buffers = Array.from({ length: 1000 }, () => Buffer.alloc(65_536, 1));
    for (const [at, { buffer }] of buffers.entries()) if (at % 10 !== 9) buffer.transferToFixedLength(0);
    const before = memory.anonymousBytes();
    memory.trimAllocator();
    console.log((before - memory.anonymousBytes()) / 2 ** 20);
  `);
    expect(returnedMib).toBeGreaterThan(40);
  },
);

test("no flag is set on a version of Node that is not tested", async () => {
  const program = `const isSet = memory.setV8Flag("--no-such-flag", "28.0.0");
    console.log(JSON.stringify([isSet, memory.setV8Flag("--expose-gc")]));`;
  expect(await run(program)).toEqual([false, true]);
});

const V1 = "hierarchical_memsw_limit 9\nhierarchical_memory_limit 400\n";

test.each<[string, string, Record<string, string>, number]>([
  ["v2, a slice", "0::/a/b\n", { "a/memory.max": "400\n", "a/b/memory.max": "max\n" }, 400],
  ["v2, two limits", "0::/a/b\n", { "a/memory.max": "400\n", "a/b/memory.max": "300\n" }, 300],
  ["v2, a container", "0::/\n", { "memory.max": "400\n" }, 400],
  ["v2, no limit", "0::/a\n", { "a/memory.max": "max\n" }, Infinity],
  ["v1 beside v2", "5:cpu:/\n4:memory:/a/b:c\n0::/\n", { "memory/a/b:c/memory.stat": V1 }, 400],
  ["v1, a container", "4:cpu,memory:/docker/id\n", { "memory/memory.stat": V1 }, 400],
  ["no cgroups", "", {}, Infinity],
])("the memory limit of cgroups: %s", (_, groups, files, bytes) => {
  const read = (path: string): string =>
    path === "/proc/self/cgroup" ? groups : (files[path.replace("/sys/fs/cgroup/", "")] ?? "");
  expect(cgroupLimitBytes(read)).toBe(bytes);
});
