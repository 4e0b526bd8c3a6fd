// SPDX-License-Identifier: Apache-2.0

import { setImmediate as nextIteration } from "node:timers/promises";
import { expect, test } from "vitest";
import {
  DISK_WAITS_MAX,
  INTERRUPTED_SLICES_MAX,
  MISSING_PAGES_MAX,
} from "../../../core/backend/index.ts";
import { Slices } from "../../replica/index.ts";
import { LongReads, type ReadStep } from "./long-reads.ts";

/** A member on which every slice ends at a missing page. */
function member({ wasInterrupted = false, disk = (): Promise<unknown> => nextIteration() } = {}) {
  const seen = { missingMax: [] as number[], fetches: 0, fetching: 0, fetchingMax: 0 };
  const reads = new LongReads(
    {
      readCached: (slice, missingMax) => {
        seen.missingMax.push(missingMax);
        if (!wasInterrupted) slice();
        return {
          wasInterrupted,
          position: seen.fetches,
          prefetch: async () => {
            seen.fetches++;
            seen.fetchingMax = Math.max(seen.fetchingMax, ++seen.fetching);
            await disk();
            seen.fetching--;
          },
        };
      },
    },
    new Slices({ monotonicMs: () => 0, unixMs: () => 0 }, setImmediate),
    setImmediate,
  );
  const list = (slices: number, call = { peerAddress: "a", ended: false }): Promise<string> =>
    new Promise((resolve) => {
      let left = slices;
      reads.run(
        (readStore) => {
          if (!call.ended) readStore(() => left--);
          if (left > 0 && !call.ended) return false;
          resolve(call.ended ? "cancelled" : "done");
          return true;
        },
        call,
        () => resolve("rejected"),
      );
    });
  return { seen, list };
}

test("a read asks for more pages at a time as it goes on", async () => {
  const { seen, list } = member();
  await list(7);
  expect(seen.missingMax).toEqual([1, 2, 4, 8, 16, MISSING_PAGES_MAX, MISSING_PAGES_MAX]);
});

test("a page that never becomes cached is read by the main thread in the end", async () => {
  const { seen, list } = member({ wasInterrupted: true });
  expect(await list(2)).toBe("done");
  expect(seen.fetches).toBe(2 * INTERRUPTED_SLICES_MAX);
});

test("so is a page at which each slice ends without an interruption", async () => {
  let isCachedRead = false;
  let fetches = 0;
  const readCached = (slice: () => void) => {
    isCachedRead = true;
    slice();
    isCachedRead = false;
    return { wasInterrupted: false, position: 4096, prefetch: async () => fetches++ };
  };
  const slices = new Slices({ monotonicMs: () => 0, unixMs: () => 0 }, setImmediate);
  await new Promise<void>((resolve, reject) => {
    const step: ReadStep = (readStore) => {
      const isDone = readStore(() => !isCachedRead || fetches > 2 * INTERRUPTED_SLICES_MAX);
      if (isDone) resolve();
      return isDone === true;
    };
    const call = { peerAddress: "a", ended: false };
    new LongReads({ readCached }, slices, setImmediate).run(step, call, reject);
  });
  expect(fetches).toBe(INTERRUPTED_SLICES_MAX + 1);
});

test("one slice's pages are fetched at a time, and clients take turns", async () => {
  const { seen, list } = member();
  const order: string[] = [];
  const of = (peerAddress: string) =>
    list(2, { peerAddress, ended: false }).then(() => order.push(peerAddress));
  await Promise.all([...Array.from({ length: 20 }, () => of("a")), of("b")]);
  expect(order.indexOf("b")).toBeLessThan(4);
  expect(seen.fetchingMax).toBe(1);
});

test("nothing is fetched for a caller that has left", async () => {
  const { seen, list } = member();
  const call = { peerAddress: "a", ended: false };
  const lists = [list(2), list(2, call)];
  call.ended = true;
  expect(await Promise.all(lists)).toEqual(["done", "cancelled"]);
  expect(seen.fetches).toBe(1);
});

test("at a disk that hangs, waiting reads are limited, but another client's first is accepted", async () => {
  const { list } = member({ disk: () => new Promise(() => {}) });
  for (let read = 0; read <= DISK_WAITS_MAX; read++) void list(2);
  expect(await list(2)).toBe("rejected");
  const other = list(2, { peerAddress: "b", ended: false });
  expect(await Promise.race([other, nextIteration("waits")])).toBe("waits");
});
