// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test } from "vitest";
import { Passwords, WAITING_MAX } from "./passwords.ts";

const CHEAPEST = 4;

function passwords(): Passwords {
  const made = new Passwords(CHEAPEST);
  onTestFinished(() => made.stop());
  return made;
}

test("a hash is bcrypt's, of the cost asked for, and matches its password only", async () => {
  const made = passwords();
  const hash = (await made.hash("secret")) ?? new Uint8Array(0);
  expect(Buffer.from(hash).toString()).toMatch(/^\$2a\$04\$.{53}$/);
  expect(made.isKnown("secret", hash)).toBe(false);
  expect(await made.isRight("wrong", hash)).toBe(false);
  expect(await made.isRight("secret", hash)).toBe(true);
  expect([made.isKnown("secret", hash), made.isKnown("wrong", hash)]).toEqual([true, false]);
});

test("a password has 72 bytes at most, as with Go", async () => {
  const made = passwords();
  expect(await made.hash("ä".repeat(36))).toBeDefined();
  expect(await made.hash(`${"ä".repeat(36)}x`)).toBeUndefined();
});

test("what nobody waits for any more is not worked out", async () => {
  const made = passwords();
  const asked = [made.hash("a"), made.hash("b", () => true), made.hash("c")];
  expect((await Promise.all(asked)).map((hash) => hash !== undefined)).toEqual([true, false, true]);
});

test("there is room for so many, and what waits fails when the thread ends", async () => {
  const made = passwords();
  const asked = Array.from({ length: WAITING_MAX }, () => made.hash("x"));
  expect(made.hasRoom).toBe(false);
  await Promise.all([expect(Promise.all(asked)).rejects.toThrow("was stopped"), made.stop()]);
  expect(made.hasRoom).toBe(true);
  for (const each of asked) await each.catch(() => {});
});
