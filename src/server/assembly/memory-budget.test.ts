// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { parseByteSize } from "../config/byte-size.ts";
import { checkConfig } from "../config/index.ts";
import { memoryBudget } from "./memory-budget.ts";

const MIB = 2 ** 20;
const config = { memoryLimitBytes: 0, clientThreads: -1, maxRequestBytes: 1.5 * MIB };

test.each([
  [256, 0],
  [512, 2],
  [1024, 6],
  [65_536, 8],
])("in %i MiB on 16 CPUs, %i client threads are the default", (mebibytes, threads) => {
  const most = process.platform === "linux" ? threads : Math.min(threads, 1);
  expect(memoryBudget(config, mebibytes * MIB, 16).clientThreads).toBe(most);
});

test.each([256, 512, 4096])("all shares together fit in %i MiB", (mebibytes) => {
  const { heldBytesMax, writeBufferBytesMax, log } = memoryBudget(config, mebibytes * MIB, 16);
  const shares = heldBytesMax + writeBufferBytesMax + log.heldLogBytesMax + log.proposalBytesMax;
  expect(shares).toBeLessThanOrEqual((mebibytes - 112) * MIB);
});

test("the flag replaces the system's limit", () => {
  const limit = (mebibytes: number): number =>
    memoryBudget({ ...config, memoryLimitBytes: mebibytes * MIB }, 512 * MIB).limitBytes / MIB;
  expect([limit(300), limit(900)]).toEqual([300, 900]);
});

test("without a limit, one request may use all usable memory of the machine", () => {
  const entry = (memoryLimitBytes: number, systemMib: number): number =>
    memoryBudget({ ...config, memoryLimitBytes }, systemMib * MIB, 1, 1112 * MIB).entryBytesMax /
    MIB;
  expect([entry(0, 1112), entry(0, 512), entry(1112 * MIB, 1112)]).toEqual([1000, 200, 500]);
});

test("the largest allowed request fits however small the limit is", () => {
  const { log } = memoryBudget({ ...config, maxRequestBytes: 40 * MIB }, 128 * MIB);
  expect(log.proposalBytesMax).toBeGreaterThan(40 * MIB);
});

test.each([
  ["512MiB", 512 * MIB],
  ["512Mi", 512 * MIB],
  ["1.5 GB", 1.5e9],
  ["1000", 1000],
  ["-1", undefined],
  ["lots", undefined],
])("the size %j is %s", (text, bytes) => {
  expect(parseByteSize(text)).toBe(bytes);
});

test("child processes raise the minimum, and reduce the buffers", () => {
  const words = [
    "--backup-dir=b",
    "--backup-to=s3://bucket",
    "--audit-log=a",
    "--log-outputs=stderr,f",
  ];
  const checked = checkConfig(words, {}, () => "", { programName: "etcdx" }).config;
  const budget = memoryBudget({ ...checked, ...config, clientThreads: 0 }, 1024 * MIB);
  expect([budget.minimumBytes / MIB, budget.heldBytesMax / MIB]).toEqual([360, 404]);
});

test("watchers have a quarter of a limit, and without one all usable memory", () => {
  const share = (systemMib: number): number =>
    memoryBudget(config, systemMib * MIB, 1, 65_648 * MIB).watcherBytesMax / MIB;
  expect([256, 1024, 32_768, 65_648].map(share)).toEqual([64, 256, 2048, 65_536]);
});
