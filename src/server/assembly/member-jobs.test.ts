// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Logger } from "../../base/contracts/logger.ts";
import { openMemoryBackend } from "../../core/backend/index.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import { logLargeLeases } from "./member-jobs.ts";

/** Lease 1 has 100 keys of 20 bytes, whose revoke needs 72,000 bytes. The other 39 have one key each. */
function search(bytesMax: number) {
  const store = new MvccStore(openMemoryBackend());
  const ids = Array.from({ length: 40 }, (_, at) => BigInt(at + 1));
  const txn = store.write();
  for (const [at, lease] of [...Array<bigint>(99).fill(1n), ...ids].entries())
    txn.put(Buffer.from(`${at}`.padStart(20, "0")), Buffer.of(), lease);
  txn.end();
  const lines: unknown[] = [];
  const logger: Logger = {
    enabled: () => true,
    log: (level, _caller, _text, fields) => lines.push({ level, ...fields }),
  };
  const steps: (() => void)[] = [];
  const soon = (step: () => void) => {
    steps.push(step);
    return () => {};
  };
  let wasListed = false;
  const list = () => {
    wasListed = true;
    return ids;
  };
  logLargeLeases({ store, leases: { ids: list } }, bytesMax, { timers: { soon }, logger });
  for (const step of steps) step();
  return { lines, wasListed };
}

test("a lease is reported if its revoke needs more than the limit", () => {
  expect(search(71_999).lines).toMatchObject([
    { level: "warn", "lease-id": "1", keys: 100, needed: "72 kB" },
  ]);
  expect(search(72_000)).toEqual({ lines: [], wasListed: true });
});

test("with few leased keys, no lease is read", () => {
  expect(search(2_000_000)).toEqual({ lines: [], wasListed: false });
});
