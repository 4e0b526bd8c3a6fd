// SPDX-License-Identifier: Apache-2.0

import type { PinnedView } from "./backend.ts";
import { lendingRows } from "./borrowed-rows.ts";
import { LmdbEnvironment } from "./lmdb.ts";
import { TABLE_NUMBERS } from "./tables.ts";

/**
 * The committed state of the live store in a directory, for threads that do not write it. Rows of
 * the index tables may be older.
 */
export function openLmdbView(directory: string): PinnedView {
  const environment = new LmdbEnvironment(directory);
  const view = environment.pin();
  return {
    scan: (table, from, to, visit) =>
      void view.scan(TABLE_NUMBERS[table], from, to, lendingRows(visit)),
    close: () => {
      view.close();
      void environment.close();
    },
  };
}
