// SPDX-License-Identifier: Apache-2.0

import type { Backend, PinnedView } from "./backend.ts";
import { BorrowedValue, lendingRows } from "./borrowed-rows.ts";
import { LmdbEnvironment } from "./lmdb.ts";
import { TABLE_NUMBERS } from "./tables.ts";

export type CommittedView = PinnedView & Pick<Backend, "get">;

/**
 * The committed state of the live store in a directory, for threads that do not write it. Rows of
 * the index tables may be older.
 */
export function openLmdbView(directory: string): CommittedView {
  const environment = new LmdbEnvironment(directory);
  const view = environment.pin();
  const borrowed = new BorrowedValue();
  return {
    get: (table, key) => borrowed.replace(view.get(TABLE_NUMBERS[table], key)),
    scan: (table, from, to, visit) =>
      void view.scan(TABLE_NUMBERS[table], from, to, lendingRows(visit)),
    close: () => {
      view.close();
      void environment.close();
    },
  };
}
