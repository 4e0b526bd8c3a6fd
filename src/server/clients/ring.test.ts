// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { isThorough } from "../../../test/support/harness/thorough.ts";
import { betweenAtomics } from "../../../test/support/harness/unreliable-atomics.ts";
import { newRing, RING_BYTES, RingReader, RingWriter } from "./ring.ts";

interface Record {
  readonly kind: number;
  readonly call: number;
  readonly first: number;
  readonly second: number;
  readonly bytes: number;
  readonly fill: number | undefined;
}

/** The value of every byte; undefined if they differ, or for none. */
function fillOf(bytes: Uint8Array): number | undefined {
  const [fill] = bytes;
  return fill !== undefined && Buffer.alloc(bytes.length, fill).equals(bytes) ? fill : undefined;
}

/** Both ends in one thread: who is woken acts in the next turn. */
function pair(ring = newRing()) {
  const got: Record[] = [];
  let woken = 0;
  const reader = new RingReader(
    ring,
    (kind, call, first, second, payload) =>
      got.push({ kind, call, first, second, bytes: payload.length, fill: fillOf(payload) }),
    () => setImmediate(() => writer.retry()),
  );
  const writer: RingWriter = new RingWriter(ring, () => {
    woken++;
    setImmediate(() => reader.read());
  });
  return { writer, got, woken: () => woken };
}

async function untilRead(got: readonly Record[], count: number): Promise<void> {
  while (got.length < count) await new Promise(setImmediate);
}

test("records arrive whole and in order, many times round the ring and past its size", async () => {
  const { writer, got, woken } = pair();
  const sizes = [0, 1, 3, 4, 5, 1000, 65_537, 131_072, 131_073, 700_001, RING_BYTES + 5];
  const sent: Record[] = [];
  for (let round = 0; round < 12; round++) {
    for (const [index, size] of sizes.entries()) {
      const payload = Buffer.alloc(size, round * 16 + index + 1);
      const record = { kind: index, call: round, first: 0xffff_fffe, second: index };
      writer.write(record.kind, record.call, record.first, record.second, payload);
      sent.push({ ...record, bytes: size, fill: fillOf(payload) });
      payload.fill(0);
    }
    // Sometimes the reader gets ahead, sometimes the ring is full.
    if (round % 3 === 0) await untilRead(got, sent.length);
  }
  await untilRead(got, sent.length);
  expect(got).toEqual(sent);
  expect(writer.waitingBytes).toBe(0);
  expect(woken()).toBeLessThan(sent.length);
});

test("no record is lost or left waiting, wherever one end is paused while the other runs", async () => {
  for (let seed = 0; seed < (isThorough ? 60 : 10); seed++) {
    const random = new SeededRandom(seed);
    const ring = newRing();
    const got: number[] = [];
    // Wake-ups that were sent and not handled yet, and the ends that are in the middle of a step.
    const woken = { reader: 0, writer: 0 };
    const running = new Set<keyof typeof woken>();
    const reader = new RingReader(
      ring,
      (_, call) => got.push(call),
      () => woken.writer++,
    );
    const writer = new RingWriter(ring, () => woken.reader++);
    const run = (end: keyof typeof woken): void => {
      // A late wake-up is one that is not handled now; a duplicate is one that nobody sent.
      if (running.has(end) || (woken[end] === 0 && !random.chance(2))) return;
      woken[end] = Math.max(woken[end] - 1, 0);
      running.add(end);
      if (end === "reader") reader.read();
      else writer.retry();
      running.delete(end);
    };
    const restore = betweenAtomics(() => {
      const isWriting = running.size === 0;
      if (isWriting) running.add("writer");
      if (random.chance(30)) run(random.chance(50) ? "reader" : "writer");
      if (isWriting) running.delete("writer");
    });
    try {
      const payload = Buffer.alloc(RING_BYTES / 3);
      for (let call = 0; call < 12; call++) {
        writer.write(1, call, 0, 0, payload.subarray(0, random.chance(70) ? undefined : 10));
        if (random.chance(40)) await Promise.resolve();
      }
      await Promise.resolve();
      while (woken.reader + woken.writer > 0) run(woken.reader > 0 ? "reader" : "writer");
    } finally {
      restore();
    }
    expect(got, `seed ${seed}`).toEqual([...Array(12).keys()]);
  }
});

test("a reader that has used up its time lets the event loop run, and then continues", async () => {
  const ring = newRing();
  const got: number[] = [];
  const pace = { readMs: 0, afterRead: () => {} };
  const reader = new RingReader(
    ring,
    (_, call) => got.push(call),
    () => {},
    pace,
  );
  const writer = new RingWriter(ring, () => {});
  for (let call = 0; call < 100; call++) writer.write(1, call, 0, 0, new Uint8Array(4));
  await Promise.resolve();
  reader.read();
  reader.read();
  expect(got.length).toBeLessThan(100);
  expect(writer.unreadBytes).toBe((100 - got.length) * 24);
  while (got.length < 100) await new Promise(setImmediate);
  expect(got).toEqual([...Array(100).keys()]);
  expect(writer.unreadBytes).toBe(0);
});

test.each([31, 32])("a full ring loses nothing while its positions pass 2^%i", async (bits) => {
  const ring = newRing();
  const positions = new Uint32Array(ring, 0, 2).fill(2 ** bits - 100_000);
  const { writer, got } = pair(ring);
  const fills = Array.from({ length: 100 }, (_, at) => at + 1);
  for (const fill of fills) writer.write(1, 0, 0, 0, Buffer.alloc(100_001, fill));
  expect(writer.unreadBytes - writer.waitingBytes).toBeLessThanOrEqual(RING_BYTES);
  await untilRead(got, fills.length);
  expect(got.map(({ fill }) => fill)).toEqual(fills);
  expect(writer.unreadBytes).toBe(0);
  for (const position of positions) expect((position - 2 ** bits) >>> 0).toBeLessThan(RING_BYTES);
});
