// SPDX-License-Identifier: Apache-2.0

import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { silentLogger } from "../../base/contracts/logger.ts";
import { openMemoryBackend } from "../../core/backend/index.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import type { QuotaRules } from "../../core/quota/index.ts";
import { PrefixCounter } from "./prefix-counter.ts";

const RULES: QuotaRules = {
  reserve: undefined,
  prefixes: [{ text: "rule", pattern: "/t/", limit: { bytes: 1e6 } }],
  exempt: [],
  isEnforced: true,
};

test.each([
  ["before the scan", 3, 0, 0],
  ["during the scan", 1, 2, 0],
  ["after the scan", 1, 0, 2],
])(
  "a prefix counts what the store's quota counts, for puts %s",
  async (_, before, during, after) => {
    const backend = openMemoryBackend();
    const store = new MvccStore(backend);
    const emptyBytes = backend.dataBytes;
    const paused: (() => void)[] = [];
    const counter = new PrefixCounter({
      rules: () => RULES,
      quotaBytes: () => 1e9,
      backend,
      store,
      timers: {
        every: () => () => {},
        after: (_ms, resume) => {
          paused.push(resume);
          return () => {};
        },
      },
      logger: silentLogger,
    });
    const put = (count: number): void => {
      for (let left = count; left > 0; left--) {
        const txn = store.write();
        txn.put(Buffer.from("/t/k"), new Uint8Array(300), 0n);
        counter.onApplied(txn.end().events);
      }
    };
    put(before);
    counter.check();
    put(during);
    expect(counter.usage).toBeUndefined();
    for (const resume of paused) resume();
    await nextTurn();
    put(after);
    const { usedBytes } = counter.usage?.quotaOf(Buffer.from("/t/k")) ?? {};
    expect(usedBytes).toBe(backend.dataBytes - emptyBytes);
  },
);
