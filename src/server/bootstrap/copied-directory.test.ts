// SPDX-License-Identifier: Apache-2.0

import { cpSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { sampleEntries } from "../../../test/support/harness/wal-builder.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { segmentName } from "../../core/wal/format.ts";
import { Wal } from "../../core/wal/index.ts";
import { dataPaths } from "../../member/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { openLog } from "./member-state.ts";

const OPTIONS = { segmentBytes: 4096, recordsSyncedEnd: true };
const DURABLE = { isDurable: true, patienceMs: 0 };

/** A WAL that has synced two entries, and whose segment has only the first. */
async function walWithoutItsEnd() {
  const [disk, paths] = [new NodeDisk(), dataPaths(tempDir(), undefined)];
  disk.makeDirectory(paths.member, 0o700);
  const segment = join(paths.wal, segmentName(0, 0));
  const wal = Wal.create(disk, paths.wal, Uint8Array.of(), OPTIONS);
  await wal.commit({ term: 1, vote: 0n, commit: 0 }, sampleEntries(1, 2), DURABLE);
  const early = readFileSync(segment);
  await wal.commit(undefined, sampleEntries(2, 3), DURABLE);
  wal.close();
  writeFileSync(segment, early);
  const countEntries = (): number => {
    const place = { start: { index: 0, term: 0 }, consistentIndex: 0 };
    const opened = openLog(disk, paths, place, silentLogger, OPTIONS);
    opened.wal.close();
    return opened.entries.length;
  };
  return { directory: paths.wal, countEntries };
}

test("a copy of a running member's WAL opens, although its synced end was copied last", async () => {
  const { directory, countEntries } = await walWithoutItsEnd();
  const copy = join(tempDir(), "copy");
  cpSync(directory, copy, { recursive: true });
  rmSync(directory, { recursive: true });
  cpSync(copy, directory, { recursive: true, preserveTimestamps: true });
  expect([countEntries(), countEntries()]).toEqual([1, 1]);
});

test("the same loss is corruption in the original files, also in those of 0.11.0", async () => {
  const { directory, countEntries } = await walWithoutItsEnd();
  expect(countEntries).toThrow("it was synced up to");
  truncateSync(join(directory, "9.tmp"), 20);
  expect(countEntries).toThrow("it was synced up to");
});
