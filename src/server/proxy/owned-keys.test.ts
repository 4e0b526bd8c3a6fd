// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import { LeaseTerm } from "./lease-term.ts";
import { type OwnedKey, OwnedKeys } from "./owned-keys.ts";

const key = "k";
const old = Buffer.from("old");
const fresh = Buffer.from("new");

/** Keys of a session that began at revision 10. */
function session(): {
  keys: OwnedKeys;
  released: OwnedKey[];
  followed: Set<string>;
  pass: (ms: number) => void;
} {
  const clock = new SimClock();
  const term = new LeaseTerm(clock);
  term.renew(term.now(), 60);
  const released: OwnedKey[] = [];
  const followed = new Set<string>();
  const keys = new OwnedKeys({
    term,
    revision: 10,
    nowMs: () => clock.monotonicMs(),
    follow: (name) => {
      followed.add(name);
      return () => followed.delete(name);
    },
    release: (name, createRevision) => released.push({ key: name, createRevision }),
  });
  return { keys, released, followed, pass: (ms) => clock.advance(ms) };
}

const own = (keys: OwnedKeys, revision = 11): void => {
  keys.acquired(key, revision);
  keys.learn(key, revision, old);
};

test("an owned key is read from memory until the lease may have expired", () => {
  const { keys, pass } = session();
  expect([keys.mayAcquire(key), keys.read(key)]).toEqual([true, undefined]);
  own(keys);
  expect([keys.mayAcquire(key), keys.read(key)]).toEqual([false, old]);
  pass(54_000);
  expect([keys.mayAcquire(key), keys.read(key)]).toEqual([false, undefined]);
});

test("a revoked key is released, and rests for a while", () => {
  const { keys, released, followed, pass } = session();
  own(keys);
  expect([...followed]).toEqual([key]);
  keys.take({ key, revision: 12, change: { createRevision: 11, isRevoked: true } });
  expect([keys.read(key), released, followed.size]).toEqual([
    undefined,
    [{ key, createRevision: 11 }],
    0,
  ]);
  keys.learn(key, 12, fresh);
  expect(keys.read(key)).toBeUndefined();
  keys.take({ key, revision: 13, change: "deleted" });
  expect(keys.mayAcquire(key)).toBe(false);
  pass(2000);
  expect(keys.mayAcquire(key)).toBe(true);
});

test("a late answer does not bring back what was already revoked", () => {
  const { keys, released } = session();
  keys.take({ key, revision: 11, change: { createRevision: 11, isRevoked: false } });
  keys.take({ key, revision: 12, change: { createRevision: 11, isRevoked: true } });
  own(keys);
  expect(keys.read(key)).toBeUndefined();
  keys.take({ key, revision: 13, change: "deleted" });
  own(keys);
  expect([keys.read(key), keys.size, released.length]).toEqual([undefined, 0, 1]);
});

test("nothing is owned after the end of the session", () => {
  const { keys, followed } = session();
  own(keys);
  keys.close();
  own(keys, 12);
  expect([keys.read(key), keys.size, followed.size]).toEqual([undefined, 0, 0]);
});

test("a leasing key whose answer was lost is owned all the same", () => {
  const { keys } = session();
  keys.take({ key, revision: 11, change: { createRevision: 11, isRevoked: false } });
  expect(keys.read(key)).toBeUndefined();
  keys.learn(key, 11, old);
  expect(keys.read(key)).toBe(old);
});

test("an event of an earlier leasing key does not end the present one", () => {
  const { keys } = session();
  own(keys);
  own(keys, 14);
  keys.take({ key, revision: 13, change: "deleted" });
  expect(keys.read(key)).toBe(old);
});

test("during its own write a key is read from the cluster, then the newest state counts", () => {
  const { keys } = session();
  own(keys);
  const first = keys.beginWrite(key);
  const second = keys.beginWrite(key);
  if (first === undefined || second === undefined) throw new Error("the key is not owned");
  expect(keys.read(key)).toBeUndefined();
  keys.learn(key, 13, fresh);
  keys.endWrite(second);
  expect(keys.read(key)).toBeUndefined();
  keys.learn(key, 12, old);
  keys.endWrite(first);
  expect(keys.read(key)).toBe(fresh);
});

test("a write without a result costs the ownership", () => {
  const { keys, released } = session();
  own(keys);
  const write = keys.beginWrite(key);
  if (write === undefined) throw new Error("the key is not owned");
  keys.leave(write);
  expect([keys.read(key), keys.beginWrite(key)]).toEqual([undefined, undefined]);
  expect(released).toEqual([{ key, createRevision: 11 }]);
});

test("a write by somebody without leasing makes the answer old", () => {
  const { keys } = session();
  own(keys);
  keys.changed(key, 11);
  expect(keys.read(key)).toBe(old);
  keys.changed(key, 12);
  keys.learn(key, 11, old);
  expect(keys.read(key)).toBeUndefined();
  keys.learn(key, 12, fresh);
  expect(keys.read(key)).toBe(fresh);
});

test("beyond the limits a key makes room that was not read for a minute", () => {
  const { keys, released, pass } = session();
  const answer = Buffer.alloc(1024 * 1024);
  const learn = (at: number): Uint8Array | undefined => {
    keys.acquired(`${at}`, 11 + at);
    keys.learn(`${at}`, 11 + at, answer);
    return keys.read(`${at}`);
  };
  for (let at = 0; at < 64; at++) expect(learn(at)).toBe(answer);
  expect([learn(64), released]).toEqual([undefined, []]);
  pass(50_000);
  keys.read("0");
  pass(10_000);
  learn(64);
  expect(released).toMatchObject([{ key: "1" }]);
  for (let at = 65; at < 8192; at++) keys.acquired(`${at}`, 11 + at);
  expect([keys.size, keys.mayAcquire("another")]).toEqual([8192, false]);
});
