// SPDX-License-Identifier: Apache-2.0

import { expect, test, vi } from "vitest";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { sampleEntry, WAL_DIRECTORY } from "../../../test/support/harness/wal-builder.ts";
import { Wal } from "./index.ts";

test("the next segment is not created during a write, which may hang", async () => {
  const disk = new SimDisk();
  const wal = Wal.create(disk, WAL_DIRECTORY, Buffer.from("metadata"), { segmentBytes: 2048 });
  const options = { isDurable: true, patienceMs: 0 };
  let index = 0;
  const segments = (): string[] => disk.list(WAL_DIRECTORY).filter((name) => name.endsWith(".wal"));
  while (segments().length === 1) await wal.commit(undefined, [sampleEntry(++index)], options);
  const open = vi.spyOn(disk, "open");
  const committed = wal.commit(undefined, [sampleEntry(++index)], options);
  expect(open).not.toHaveBeenCalled();
  await committed;
  expect(open).toHaveBeenCalledOnce();
});
