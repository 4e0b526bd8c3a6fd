// SPDX-License-Identifier: Apache-2.0

import { execFileSync } from "node:child_process";
import { closeSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { foreignFunctions } from "./c-library.ts";
import {
  estimatedPageCache,
  exactPageCache,
  MISSING_TIME_FACTOR,
  SLOW_READ_MS,
  WINDOW_BYTES,
} from "./page-cache.ts";

/** From `linux/fs.h`. */
const RWF_NOWAIT = 0x8;
const FILE_BYTES = 64 * WINDOW_BYTES;

function file() {
  const path = join(tempDir(), "file");
  const bytes = Buffer.alloc(FILE_BYTES, "0123456");
  writeFileSync(path, bytes, { flush: true });
  const descriptor = openSync(path, "r");
  onTestFinished(() => closeSync(descriptor));
  return { path, bytes, descriptor };
}

/** Collects the flags of each call of `preadv2` by the caches that are created from now on. */
function recordReadFlags(): unknown[] {
  const flags: unknown[] = [];
  const ffi = foreignFunctions();
  if (ffi === undefined) return flags;
  const dlopen = (...given: Parameters<typeof ffi.dlopen>) => {
    const real = Reflect.get(ffi.dlopen(...given).functions, "preadv2");
    const preadv2 = (...values: unknown[]) => {
      flags.push(values.at(-1));
      return Reflect.apply(real, undefined, values);
    };
    return { functions: { preadv2 } };
  };
  vi.spyOn(process, "getBuiltinModule").mockReturnValueOnce({ ...ffi, dlopen });
  onTestFinished(() => void vi.restoreAllMocks());
  return flags;
}

test("a read does not wait for evicted bytes, and gets them once they are fetched", async ({
  skip,
}) => {
  const { path, bytes, descriptor } = file();
  const flags = recordReadFlags();
  const cache = exactPageCache(descriptor);
  const type = execFileSync("stat", ["--file-system", "--format=%T", path], { encoding: "utf8" });
  if (process.platform === "linux" && /^(ext|xfs)/.test(type)) expect(cache).toBeDefined();
  if (cache === undefined) return skip("this file system cannot tell what is cached");
  const read = (position: number) => cache.window.subarray(0, cache.read(position, 8192));
  expect(bytes.subarray(4096, 12_288).equals(read(4096))).toBe(true);

  execFileSync("dd", [`if=${path}`, "iflag=nocache", "count=0", "status=none"]);
  const last = FILE_BYTES - 8192;
  // A read that misses also starts the disk's work, which can end before the call does.
  const early = read(last);
  expect(bytes.subarray(last, last + early.length).equals(early)).toBe(true);
  expect(new Set(flags)).toEqual(new Set([RWF_NOWAIT]));
  await cache.prefetch(last - 2 * WINDOW_BYTES, 2 * WINDOW_BYTES + 8192);
  expect(bytes.subarray(last).equals(read(last))).toBe(true);
  expect(cache.read(FILE_BYTES, 4096)).toBe(0);
});

test("the estimate takes bytes as missing for a while after a slow read, unless they were fetched", async () => {
  const { descriptor } = file();
  const time = { nowMs: 0, stepMs: 0 };
  const monotonicMs = (): number => {
    time.nowMs += time.stepMs;
    return time.nowMs;
  };
  const cache = estimatedPageCache(descriptor, { monotonicMs });
  expect([cache.read(0, 4096), cache.read(4096, 4096)]).toEqual([4096, 4096]);
  time.stepMs = SLOW_READ_MS;
  expect(cache.read(0, 4096)).toBe(4096);
  time.stepMs = 0;
  await cache.prefetch(8192, 4096);
  expect([cache.read(4096, 4096), cache.read(8192, 4096)]).toEqual([0, 4096]);
  time.nowMs += MISSING_TIME_FACTOR * SLOW_READ_MS;
  expect(cache.read(4096, 4096)).toBe(4096);
});
