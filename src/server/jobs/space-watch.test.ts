// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { openMemoryBackend } from "../../core/backend/index.ts";
import { MemoryDisk } from "../../core/backend/memory.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { largestFolders } from "./largest-folders.ts";
import { SpaceWatch } from "./space-watch.ts";

/** A watch whose checks are made by the test; returns the levels of what it logs. */
function watched() {
  const world = {
    quota: 10,
    disk: 10,
    size: 100,
    pages: 1,
    isCopying: false,
    hasAlarm: false,
    disarmed: 0,
  };
  const lines: string[] = [];
  const watch = new SpaceWatch({
    quota: () => ({ usedBytes: world.quota, limitBytes: 100 }),
    disk: () => ({ usedBytes: world.disk, limitBytes: world.size }),
    pagesBytes: () => world.pages,
    isCopying: () => world.isCopying,
    hasAlarm: () => world.hasAlarm,
    disarm: () => world.disarmed++,
    largestFolders: async () => ({ folders: ["/a/ 5 MB"], historyShare: 0 }),
    timers: systemTimers,
    logger: {
      enabled: () => true,
      log: (_, __, message, fields = {}) => {
        lines.push(`${/quota|disk is|copy|available/.exec(message)?.[0]} ${fields["used"] ?? ""}`);
      },
    },
  });
  watch.stop();
  const check = async (change: Partial<typeof world>): Promise<readonly string[]> => {
    Object.assign(world, change);
    await watch.check();
    return lines.splice(0);
  };
  return { world, check };
}

test("each warning comes once, and again after there was clearly more room", async () => {
  const { check } = watched();
  expect(await check({ quota: 79 })).toEqual([]);
  expect(await check({ quota: 80 })).toEqual(["quota 80 %"]);
  expect(await check({ quota: 94, disk: 96 })).toEqual(["disk is 96 %"]);
  expect(await check({ quota: 96 })).toEqual(["quota 96 %"]);
  expect(await check({ quota: 78 })).toEqual([]);
  expect(await check({ quota: 82 })).toEqual([]);
  expect(await check({ quota: 70 })).toEqual([]);
  expect(await check({ quota: 81 })).toEqual(["quota 81 %"]);
});

test("a disk without space for a copy is reported once, but not because of a copy in progress", async () => {
  const { check } = watched();
  expect(await check({ disk: 50, pages: 44 })).toEqual([]);
  expect(await check({ disk: 70, isCopying: true })).toEqual([]);
  expect(await check({ disk: 50, pages: 46, isCopying: false })).toEqual(["copy "]);
  expect(await check({ pages: 47 })).toEqual([]);
});

test("a file system that reports no size gets no warning", async () => {
  expect(await watched().check({ disk: 0, size: 0 })).toEqual([]);
});

test("the alarm goes when a tenth of the quota is free", async () => {
  const { world, check } = watched();
  await check({ hasAlarm: true, quota: 91 });
  expect(world.disarmed).toBe(0);
  expect(await check({ quota: 50 })).toEqual(["available "]);
  expect(world.disarmed).toBe(1);
  await check({ hasAlarm: false });
  expect(world.disarmed).toBe(1);
});

test("the largest folders are named with their sizes, history included", async () => {
  const backend = openMemoryBackend(new MemoryDisk());
  const store = new MvccStore(backend);
  const put = (key: string, bytes: number): void => {
    const txn = store.write();
    txn.put(Buffer.from(key), new Uint8Array(bytes), 0n);
    txn.end();
  };
  for (let at = 0; at < 30; at++) put(`/registry/pods/n/${at}`, 100_000);
  for (let at = 0; at < 10; at++) put(`/registry/events/${at}`, 100_000);
  for (let at = 0; at < 61; at++) put("/busy/a", 100_000);
  for (let at = 0; at < 5000; at++) put(`/small${at}/a`, 1);
  const { folders, historyShare } = await largestFolders(backend, store, systemTimers);
  expect(folders).toEqual([
    "/busy/ 6.1 MB, 6 MB of it history",
    "/registry/ 4 MB",
    "/registry/pods/ 3 MB",
  ]);
  expect(historyShare).toBeCloseTo(0.59);
});
