// SPDX-License-Identifier: Apache-2.0
//
// Whether a store and a WAL fit together.

import { positionInLog } from "../../member/index.ts";
import { CorruptDataDirError, DataDirError, type DataPaths } from "./data-dir.ts";

const REJOIN = "start the member with --rejoin";

/** A store without its WAL. */
export function withoutLog(paths: DataPaths): DataDirError {
  return new DataDirError(
    `data directory ${paths.data} has a store, but there is no WAL in ${paths.wal}; set ` +
      `--wal-dir as before, or restore the WAL; ${rescue(paths.store)}`,
  );
}

/** The remedy if the WAL of a store, or of an etcd database, is missing or does not fit. */
export function rescue(store: string): string {
  return (
    "if the WAL is lost, remove this member from its cluster and add it again, or, if it was " +
    "the only member, start a new cluster from its store: etcdx util snapshot restore " +
    `${store} --skip-hash-check --data-dir <new directory>`
  );
}

/** The store's last applied entry must be in the WAL. */
export function checkPosition(
  paths: DataPaths,
  applied: number,
  start: number,
  last: number,
): DataDirError | undefined {
  const position = positionInLog(applied, { startIndex: start, lastIndex: last });
  if (position === "before") {
    const wayOut = applied === 0 ? "" : `; ${rescue(paths.store)}`;
    return new CorruptDataDirError(
      `the store in ${paths.store} ends at entry ${applied}, but the WAL in ${paths.wal} starts ` +
        `after entry ${start}; ${REJOIN}, or restore both from the same backup${wayOut}`,
    );
  }
  if (position === "after") {
    return new CorruptDataDirError(
      `the store in ${paths.store} has applied entry ${applied}, but the WAL in ${paths.wal} ` +
        `ends at entry ${last}; the WAL was lost or replaced: ${REJOIN}, or restore both ` +
        `from the same backup; ${rescue(paths.store)}`,
    );
  }
  return undefined;
}

/** The WAL must hold all entries that it marks as committed. */
export function checkEnd(paths: DataPaths, commit: number, last: number): DataDirError | undefined {
  if (commit <= last) return undefined;
  return new CorruptDataDirError(
    `the WAL in ${paths.wal} has committed entry ${commit}, but ends at entry ${last}; its ` +
      `end was lost: ${REJOIN}; ${rescue(paths.store)}`,
  );
}
