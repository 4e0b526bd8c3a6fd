// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { MeteredDisk, type Passes } from "../../offline/metered-disk.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import type { Call } from "../command.ts";
import { ByteProgress } from "./byte-progress.ts";

export interface ReadingWork {
  /** The files to be read, for the progress. */
  readonly passes: readonly Passes[];
  /** Whether etcdutl has the command too: under that name, nothing more is shown. */
  readonly isOfEtcd: boolean;
  /** Whether rows are printed as they are read: on a terminal they already show the progress. */
  readonly printsRows: boolean;
}

/**
 * Runs read-only work on the given disk, and shows its progress on a terminal. A signal may end the
 * process, since there are no incomplete files.
 */
export async function reading<T>(
  { terminal, program }: Call,
  { passes, isOfEtcd, printsRows }: ReadingWork,
  work: (disk: Disk) => T | Promise<T>,
): Promise<T> {
  const disk = new NodeDisk();
  const isHidden =
    terminal.errorColumns() === undefined ||
    (isOfEtcd && program.isExact === true) ||
    (printsRows && terminal.outIsTerminal());
  if (isHidden) return (async () => work(disk))();
  const progress = new ByteProgress(terminal);
  const metered = new MeteredDisk(disk, passes, (done, total) => progress.update(done, total));
  try {
    return await (async () => work(metered))();
  } finally {
    progress.finish();
  }
}
