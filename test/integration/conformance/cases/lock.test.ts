// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { beforeEach, expect, test } from "vitest";
import { KVService } from "../../../../src/api/gen/etcdserverpb.ts";
import { type LockResponse, LockService } from "../../../../src/api/gen/v3lockpb.ts";
import { grant, revoke, revokeAll } from "../subjects/leases.ts";
import { expectPastDeadline, expectRefusal, refusal } from "../subjects/refusal.ts";
import { bytes, text } from "../subjects/requests.ts";
import { sharedStore } from "../subjects/store.ts";
import { describeCases } from "../subjects/subject.ts";
import { untilKeys } from "../subjects/waiting-keys.ts";

describeCases("locks", () => {
  const store = sharedStore();
  beforeEach(async () => {
    await revokeAll(store());
    for (const id of [0xabcn, 2n, 3n]) await grant(store(), 100, id);
  });

  const lock = (lease: bigint, deadlineMs = 10_000): Promise<LockResponse> =>
    store().client.unary(LockService.lock, { name: bytes("foo"), lease }, { deadlineMs });
  const unlock = (key: string) => store().client.unary(LockService.unlock, { key: bytes(key) });

  test("S-450 a free lock is given at once, with a key of the lease", async () => {
    expect(text((await lock(0xabcn)).key)).toBe("foo/abc");
  });

  test.each([
    ["loses the key", () => store().del("foo/2")],
    ["loses the lease", () => revoke(store(), 2n)],
  ])("S-451 the next one gets the lock when its owner %s", async (_, end) => {
    const first = await lock(2n);
    const second = lock(3n);
    await untilKeys(store(), "foo/", 2);
    await end();
    const { key, header } = await second;
    expect(text(key)).toBe("foo/3");
    expect(header?.revision).toBeGreaterThan(first.header?.revision ?? 0);
  });

  test("S-452 the owner gets the same lock again", async () => {
    const first = await lock(2n);
    expect((await lock(2n)).key).toEqual(first.key);
  });

  test("S-453 the next one gets the lock when it is given back", async () => {
    await lock(2n);
    const second = lock(3n);
    await untilKeys(store(), "foo/", 2);
    await unlock("foo/2");
    expect(text((await second).key)).toBe("foo/3");
    expect(await store().get("foo/2")).toBeUndefined();
  });

  test("S-454 what nobody holds can be unlocked", async () => {
    expect((await unlock("none")).header?.revision).toBe(await store().revision());
  });

  test("S-455 who leaves while waiting takes the key away", async () => {
    await lock(2n);
    await expectPastDeadline(lock(3n, 300));
    await untilKeys(store(), "foo/", 1);
  });

  test("S-455 a repeated call that leaves takes the key away too", async () => {
    await lock(2n);
    await store().client.unary(KVService.put, { key: bytes("foo/3"), lease: 3n });
    await expectPastDeadline(lock(3n, 1000));
    await untilKeys(store(), "foo/", 1);
  });

  test("S-456 a lock needs a lease that is there", () =>
    expectRefusal(lock(9n), refusal("UNKNOWN", "etcdserver: requested lease not found")));
});
