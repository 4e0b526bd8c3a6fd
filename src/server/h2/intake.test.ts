// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test, vi } from "vitest";
import { Intake, Usage } from "./intake.ts";

const LARGE = 60_000;

/** An intake whose pieces take 2 ms each, and the processed pieces by connection. */
class Bench {
  nowMs = 0;
  isBusy = false;
  readonly taken: string[] = [];
  readonly #usages = new Map<string, Usage>();
  readonly #intake = new Intake(
    { monotonicMs: () => this.nowMs, unixMs: () => 0 },
    () => this.isBusy,
  );

  /** A piece arrives; it is processed at once or later. */
  arrive(name: string, bytes: number): void {
    const usage = this.#usages.get(name) ?? new Usage();
    this.#usages.set(name, usage);
    const take = (): void => {
      this.nowMs += 2;
      this.taken.push(name);
    };
    if (this.#intake.admits({ takeHeld: take }, usage, bytes, this.nowMs)) take();
  }
}

/** One pass of the event loop. */
function pass(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

test("a pass takes what it has time for, the rest follows in order", async () => {
  const bench = new Bench();
  for (const name of "abcdefgh") bench.arrive(name, LARGE);
  expect(bench.taken.join("")).toBe("abc");
  bench.arrive("small", 100);
  expect(bench.taken.at(-1)).toBe("small");
  await pass();
  expect(bench.taken.join("")).toBe("abcsmalldef");
  bench.arrive("late", LARGE);
  await pass();
  expect(bench.taken.join("")).toBe("abcsmalldefghlate");
});

test("nothing large is taken while the server has enough to do", async () => {
  const bench = new Bench();
  bench.isBusy = true;
  bench.arrive("a", LARGE);
  bench.arrive("b", 100);
  await pass();
  expect(bench.taken).toEqual(["b"]);
  bench.isBusy = false;
  while (bench.taken.length < 2) await pass();
  expect(bench.taken).toEqual(["b", "a"]);
});

test("under load, light connections do not wait, and the heaviest waits longest", async () => {
  const bench = new Bench();
  bench.arrive("heavy", LARGE);
  bench.arrive("heavy", LARGE);
  bench.taken.length = 0;
  bench.isBusy = true;
  bench.arrive("heavy", LARGE);
  bench.arrive("medium", LARGE);
  bench.arrive("light", 20_000);
  expect(bench.taken).toEqual(["light"]);
  bench.isBusy = false;
  while (bench.taken.length < 3) await pass();
  expect(bench.taken).toEqual(["light", "medium", "heavy"]);
});

test("if the server stays busy, connections go on one at a time as they become light", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const bench = new Bench();
  const takenAt = (nowMs: number): string[] => {
    bench.nowMs = nowMs;
    vi.advanceTimersByTime(5);
    return bench.taken;
  };
  bench.isBusy = true;
  bench.arrive("heavy", 16 * LARGE);
  bench.arrive("a", LARGE);
  bench.arrive("b", LARGE);
  expect(takenAt(100)).toEqual([]);
  expect(takenAt(300)).toEqual(["a"]);
  expect(takenAt(400)).toEqual(["a", "b"]);
  expect(takenAt(1000)).toEqual(["a", "b"]);
  expect(takenAt(1300)).toEqual(["a", "b", "heavy"]);
});
