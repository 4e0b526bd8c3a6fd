// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { ByteRate, repeatedSnapshotsLog } from "./snapshot-sender.ts";

/** Sends pieces one after another, each at its permitted time; returns when the last was sent. */
function send(rate: ByteRate, pieces: number, bytes: number, fromMs: number): number {
  let nowMs = fromMs;
  for (let piece = 0; piece < pieces; piece++) nowMs += rate.take(bytes, nowMs);
  return nowMs;
}

test("a thousand pieces take the time that the rate says, but for what was made up", () => {
  const tookMs = send(new ByteRate(1_000_000), 1001, 1000, 5000) - 5000;
  expect(tookMs).toBeCloseTo(950);
});

test("what is slower than the rate never waits", () => {
  const rate = new ByteRate(1_000_000);
  const waits = Array.from({ length: 100 }, (_, at) => rate.take(1000, at * 2));
  expect(waits).toEqual(Array(100).fill(0));
});

test("a long pause does not let a flood through", () => {
  const rate = new ByteRate(1_000_000);
  send(rate, 10, 1000, 0);
  expect(send(rate, 1001, 1000, 60_000) - 60_000).toBeCloseTo(950);
});

test("two who send share the rate", () => {
  const rate = new ByteRate(1_000_000);
  send(rate, 500, 1000, 0);
  expect(send(rate, 501, 1000, 0)).toBeCloseTo(950);
});

test.each([
  ["two in a row", "aa", 1, []],
  ["one for each member", "abc", 1, []],
  ["long pauses", "aaaa", 11, []],
  ["a long series", "aaaaaaa", 9, ["a"]],
])("snapshots of 20 minutes: %s", (_, receivers, pauseMinutes, expected) => {
  const reported: unknown[] = [];
  const sent = repeatedSnapshotsLog({
    enabled: () => true,
    log: (_level, _caller, _text, fields) => reported.push(fields?.["remote-peer-id"]),
  });
  for (const [at, id] of [...receivers].entries()) {
    const startMs = at * (20 + pauseMinutes) * 60_000;
    sent(BigInt(`0x${id}`), startMs, startMs + 20 * 60_000);
  }
  expect(reported).toEqual(expected);
});
