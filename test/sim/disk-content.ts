// SPDX-License-Identifier: Apache-2.0
//
// What may happen to the content of a machine's disks while its member does not run.

import { MemoryDisk } from "../../src/core/backend/memory.ts";
import { listSegments } from "../../src/core/wal/index.ts";
import { SimDisk } from "../support/harness/sim-disk.ts";
import { PATHS, type SimMachine } from "./contracts.ts";

/** Less than a record has. */
const TORN_BYTES = 10;

export type Disks = Pick<SimMachine, "disk" | "store">;

/** Flips a bit of the log; `place` selects the segment, the byte and the bit. */
export function flipBit(machine: SimMachine, place: number): void {
  const segments = listSegments(machine.disk, PATHS.wal);
  const segment = segments[place % Math.max(segments.length, 1)];
  if (segment === undefined) return;
  const path = `${PATHS.wal}/${segment.name}`;
  const bytes = machine.disk.readFile(path);
  const used = bytes.findLastIndex((byte) => byte !== 0) + 1;
  const at = place % Math.max(used, 1);
  bytes[at] = (bytes[at] ?? 0) ^ (1 << (place % 8));
  machine.disk.placeFile(path, bytes);
  machine.isDamaged = true;
}

/** Clears the last bytes of the log. */
export function tearEnd(machine: SimMachine): void {
  const last = listSegments(machine.disk, PATHS.wal).at(-1);
  if (last === undefined) return;
  const path = `${PATHS.wal}/${last.name}`;
  const bytes = machine.disk.readFile(path);
  const end = bytes.findLastIndex((byte) => byte !== 0) + 1;
  machine.disk.placeFile(path, bytes.fill(0, end - TORN_BYTES, end));
  machine.isDamaged = true;
}

/** Gives a machine other disks, which no protocol of quorums promises to survive. */
export function replaceDisks(machine: SimMachine, { disk, store }: Disks): void {
  machine.world.isBeyond = true;
  disk.makeDirectory(PATHS.snap);
  machine.disk = disk;
  machine.store = store;
  machine.received.clear();
  machine.isDamaged = true;
}

export function copyDisks({ disk, store }: SimMachine): Disks {
  return { disk: copyDisk(disk), store: copyStore(store) };
}

function copyDisk(from: SimDisk): SimDisk {
  const copy = new SimDisk();
  const visit = (directory: string): void => {
    for (const name of from.list(directory)) {
      const path = `${directory}/${name}`;
      if (from.stat(path)?.isDirectory === true) visit(path);
      else copy.placeFile(path, from.readFile(path));
    }
  };
  visit(PATHS.data);
  return copy;
}

function copyStore(from: MemoryDisk): MemoryDisk {
  const copy = new MemoryDisk();
  for (const [number, table] of from.tables.entries()) {
    for (const [key, value] of table.entries()) copy.tables[number]?.set(key, value);
  }
  return copy;
}
