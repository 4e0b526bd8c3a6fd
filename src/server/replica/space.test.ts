// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmRequest,
  AlarmType,
} from "../../api/gen/etcdserverpb.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { AlarmSet } from "../../core/alarm/index.ts";
import { readRequest } from "../../core/apply/index.ts";
import { openMemoryBackend } from "../../core/backend/index.ts";
import { MemoryDisk } from "../../core/backend/memory.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import { QUOTA_BYTES_DEFAULT } from "../../core/quota/index.ts";
import { BackendQuota } from "./backend-quota.ts";
import { NoSpaceAlarm } from "./no-space-alarm.ts";
import type { ProposalWaiter } from "./replica-handle.ts";

test("a quota of 0 is that of etcd, and one below zero is none", () => {
  const backend = { dataBytes: QUOTA_BYTES_DEFAULT };
  const standard = new BackendQuota(0, backend);
  expect([standard.bytes, standard.hasRoomFor(1)]).toEqual([2147483648, false]);
  expect(new BackendQuota(-1, backend).hasRoomFor(1e12)).toBe(true);
});

test("what costs nothing has room in a store that is full, all else needs some left over", () => {
  const quota = new BackendQuota(1000, { dataBytes: 900 });
  expect([quota.hasRoomFor(99), quota.hasRoomFor(100)]).toEqual([true, false]);
  const full = new BackendQuota(1000, { dataBytes: 1000 });
  expect([full.hasRoomFor(0), full.hasRoomFor(1)]).toEqual([true, false]);
});

test("the quota does not reject writes while corruption suspends a compaction", () => {
  const hasRoom = (isCompacting: boolean, isCompactionSuspended: boolean): boolean => {
    const store = { isCompacting, isCompactionSuspended };
    return new BackendQuota(1000, { dataBytes: 5000 }, store).hasRoomFor(1);
  };
  expect(hasRoom(true, true)).toBe(true);
  expect([hasRoom(true, false), hasRoom(false, true)]).toEqual([false, false]);
});

test("with a reserve, there is room up to 125% of the quota", () => {
  const quota = new BackendQuota(1000, { dataBytes: 1200 });
  quota.hasReserve = true;
  expect([quota.hasRoomFor(49), quota.hasRoomFor(50)]).toEqual([true, false]);
  expect(quota.space).toEqual({ usedBytes: 1200, limitBytes: 1000 });
});

test("rows count against the quota before they are on disk, and once when they are", async () => {
  const backend = openMemoryBackend(new MemoryDisk());
  const before = backend.dataBytes;
  backend.put("key", Buffer.from("r"), new Uint8Array(100_000));
  expect(backend.dataBytes).toBeGreaterThanOrEqual(before + 100_000);
  await backend.commit();
  expect(backend.dataBytes).toBeGreaterThanOrEqual(before + 100_000);
  expect(backend.dataBytes).toBeLessThan(before + 150_000);
});

function noSpaceAlarm() {
  const alarms = new AlarmSet(openMemoryBackend(new MemoryDisk()));
  const proposed: { request: AlarmRequest; waiter: ProposalWaiter }[] = [];
  const alarm = new NoSpaceAlarm({
    replica: {
      memberId: 5n,
      prepare: (kind, message) => ({ id: 1, data: message, request: readRequest(kind, message) }),
      propose: ({ data }, waiter) => {
        proposed.push({ request: AlarmRequest.decode(data), waiter });
      },
    },
    alarms,
    logger: silentLogger,
  });
  return { alarms, alarm, proposed };
}

test("the alarm is proposed once for all who find no room, and they hear when it is there", () => {
  const { alarms, alarm, proposed } = noSpaceAlarm();
  let heard = 0;
  for (let caller = 0; caller < 3; caller++) alarm.raise(() => heard++);
  const { NOSPACE } = AlarmType;
  const request = { action: AlarmAction.ACTIVATE, memberID: 5n, alarm: NOSPACE };
  expect(proposed.map((each) => each.request)).toEqual([request]);
  expect(heard).toBe(0);
  alarms.activate(5n, NOSPACE);
  proposed[0]?.waiter.applied({ kind: "alarm", alarms: [] });
  expect(heard).toBe(3);
  alarm.raise(() => heard++);
  expect([heard, proposed.length]).toEqual([4, 1]);
});

test("an alarm that was not agreed upon is proposed again by the next who finds no room", () => {
  const { alarm, proposed } = noSpaceAlarm();
  alarm.raise();
  proposed[0]?.waiter.unserved("timeout");
  alarm.raise();
  expect(proposed).toHaveLength(2);
});

test("a quota of 13 pages has room for two pairs, as in etcd", async () => {
  const backend = openMemoryBackend(new MemoryDisk());
  const store = new MvccStore(backend);
  const quota = new BackendQuota(13 * 4096, backend);
  const txn = store.write();
  for (const key of ["a", "b"]) txn.put(Buffer.from(key), new Uint8Array(4096), 0n);
  txn.end();
  await backend.commit();
  expect(quota.hasRoomFor(1000)).toBe(true);
});
