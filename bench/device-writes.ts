// SPDX-License-Identifier: Apache-2.0

import { existsSync, readFileSync, statSync } from "node:fs";
import { deviceNumbers } from "../src/platform/device-numbers.ts";

const SECTOR_BYTES = 512;
/** Positions in a device's file `stat`. */
const FIELD = { writtenSectors: 6, flushes: 15 };

export const DEVICE_ROWS = {
  deviceBytes: "written to the device, kB/s",
  flushes: "flushes of the device, 1/s",
};

function fieldsOf(directory: string): string[] {
  const { dev } = statSync(directory, { bigint: true });
  const path = `/sys/dev/block/${deviceNumbers(dev).join(":")}/stat`;
  return existsSync(path) ? readFileSync(path, "latin1").trim().split(/\s+/) : [];
}

/** What the block device of a directory has received so far, from all processes; NaN without one. */
export function deviceWrites(directory: string | undefined) {
  const fields = directory === undefined ? [] : fieldsOf(directory);
  return {
    deviceBytes: SECTOR_BYTES * Number(fields[FIELD.writtenSectors]),
    flushes: Number(fields[FIELD.flushes]),
  };
}
