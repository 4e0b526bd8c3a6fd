// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { EMPTY_CONF_STATE } from "../../core/raft/index.ts";
import { Wal } from "../../core/wal/index.ts";
import { dataPaths } from "./data-dir.ts";
import { installReceivedStore, placeReceivedStore } from "./received-store.ts";

const paths = dataPaths("/data", undefined);
const received = (index: number): string =>
  `${paths.snap}/store.received-${index.toString(16).padStart(16, "0")}`;

/**
 * A disk with a live store, and received states for these entries; the WAL continues after
 * `recorded`.
 */
function diskWith(indexes: readonly number[], recorded: number): SimDisk {
  const disk = new SimDisk();
  for (const index of indexes) {
    disk.placeFile(`${received(index)}/data.mdb`, Buffer.from(`state ${index}`));
  }
  disk.placeFile(paths.storeFile, Buffer.from("own"));
  const wal = Wal.create(disk, paths.wal, Buffer.from("m"), { segmentBytes: 4096 });
  if (recorded > 0) wal.saveSnapshot(recorded, 1, EMPTY_CONF_STATE);
  wal.append({ term: 1, vote: 0n, commit: recorded }, []);
  wal.syncNow();
  wal.close();
  return disk;
}

const live = (disk: SimDisk): string => Buffer.from(disk.readFile(paths.storeFile)).toString();
const isThere = (disk: SimDisk, index: number): boolean => disk.stat(received(index)) !== undefined;

test("a start takes the state that the WAL goes on behind, and forgets the others", () => {
  const disk = diskWith([7, 30, 50], 30);
  disk.placeFile(`${paths.snap}/store.receiving/data.mdb`, Buffer.from("half"));
  installReceivedStore(disk, paths, silentLogger);
  expect(live(disk)).toBe("state 30");
  expect([7, 30, 50].filter((index) => isThere(disk, index))).toEqual([]);
  expect(disk.list(paths.snap)).toEqual(["store.lmdb"]);
});

test("a start without such a record keeps the store", () => {
  const disk = diskWith([7], 0);
  installReceivedStore(disk, paths, silentLogger);
  expect([live(disk), isThere(disk, 7)]).toEqual(["own", false]);
});

test("a running member takes one state, and a later one stays for its turn", () => {
  const disk = diskWith([30, 50], 30);
  placeReceivedStore(disk, paths, 30, silentLogger);
  expect([live(disk), isThere(disk, 30), isThere(disk, 50)]).toEqual(["state 30", false, true]);
});

test("the store stays when the state is not there", () => {
  const disk = diskWith([30], 30);
  expect(() => placeReceivedStore(disk, paths, 31, silentLogger)).toThrow("is missing");
  expect(live(disk)).toBe("own");
});
