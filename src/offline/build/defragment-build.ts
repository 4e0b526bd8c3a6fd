// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { BoltReader } from "../../core/bolt/index.ts";
import { copyDatabase, writeDatabase } from "../../core/etcd-db/index.ts";
import { CountedSource, type ReportProgress } from "../../member/conversion/progress.ts";

export interface DefragmentJob {
  /** The database. */
  readonly from: string;
  /** The copy to make. */
  readonly to: string;
}

/** Copies an etcd database row by row, durably, with pages of the same size. */
export function buildDefragmented(
  disk: Disk,
  { from, to }: DefragmentJob,
  report: ReportProgress,
): void {
  const source = disk.open(from, "read");
  try {
    const reader = new BoltReader(new CountedSource(source, 1, report));
    const target = disk.open(to, "create", FILE_MODE);
    try {
      const { pageBytes } = reader.meta;
      writeDatabase(target, (writer) => copyDatabase(reader, writer), { pageBytes });
    } finally {
      target.close();
    }
  } finally {
    source.close();
  }
}
