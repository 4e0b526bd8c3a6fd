// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { ManualTimers } from "../../../test/support/harness/manual-timers.ts";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { sampleEntry, WAL_DIRECTORY } from "../../../test/support/harness/wal-builder.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { Wal } from "../../core/wal/index.ts";
import { listRecords } from "../../core/wal/testing/list-records.ts";
import { scrubWalPeriodically } from "./wal-scrub.ts";

const PASS_MS = 2000;

test.each([
  ["a changed byte in an earlier segment", 5, Uint8Array.of(1, 2), "wrong checksum"],
  ["zeros in place of the last record", -1, new Uint8Array(1024), "but it was synced up to"],
])("%s stops the member once the others can repair it", async (_, number, bytes, problem) => {
  const disk = new SimDisk();
  const options = { segmentBytes: 2 << 20, recordsSyncedEnd: true };
  const wal = Wal.create(disk, WAL_DIRECTORY, Buffer.from("metadata"), options);
  for (let index = 1; index <= 5; index++) {
    const entry = sampleEntry(index, { bytes: 600_000 });
    await wal.commit(undefined, [entry], { isDurable: true, patienceMs: 0 });
  }
  const timers = new ManualTimers();
  const errors: string[] = [];
  let canRejoin = true;
  scrubWalPeriodically({
    intervalMs: 1000,
    pass: () => wal.scrub(),
    canRejoin: () => canRejoin,
    failed: ({ message }) => errors.push(message),
    random: new SeededRandom(1),
    timers,
    logger: silentLogger,
  });
  timers.advance(PASS_MS);
  expect(errors).toEqual([]);

  const { file = "", offset = 0 } = listRecords(disk, WAL_DIRECTORY).at(number) ?? {};
  disk.open(file, "write").write(bytes, number < 0 ? offset : offset + 100);
  canRejoin = false;
  timers.advance(PASS_MS);
  expect(errors).toEqual([]);
  canRejoin = true;
  timers.advance(PASS_MS);
  expect(errors).toEqual([expect.stringContaining(problem)]);
});
