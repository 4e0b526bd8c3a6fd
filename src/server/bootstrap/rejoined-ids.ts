// SPDX-License-Identifier: Apache-2.0
//
// `member/rejoined` has the IDs of the latest rejoins, one on each line. An ID includes its time.

import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { readSmallFile, writeSmallFile } from "../../base/small-file.ts";
import { REJOINS_PER_DAY_MAX } from "../../core/startup/index.ts";
import type { DataPaths } from "./data-dir.ts";

const pathOf = ({ member }: DataPaths): string => join(member, "rejoined");

export function rejoinedIds(disk: Disk, paths: DataPaths): bigint[] {
  const text = disk.stat(pathOf(paths)) ? readSmallFile(disk, pathOf(paths)) : "";
  return (text.match(/^[0-9a-f]{16}$/gm) ?? []).map((id) => BigInt(`0x${id}`));
}

/** Durable when this returns. */
export function recordRejoin(disk: Disk, paths: DataPaths, id: bigint): void {
  const ids = [...new Set([...rejoinedIds(disk, paths), id])].slice(-REJOINS_PER_DAY_MAX);
  writeSmallFile(disk, pathOf(paths), ids.map((each) => `${each.toString(16)}\n`).join(""));
}
