// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import type { WalLocation } from "../../offline/index.ts";
import type { Passes } from "../../offline/metered-disk.ts";
import type { Call } from "../command.ts";
import { type Flags, textFlag } from "../flags/flag.ts";
import { reading } from "./reading.ts";

/** The flags that select the log. */
export const walLocationFlags: Flags = {
  "data-dir": textFlag("data directory of the member"),
  "wal-dir": textFlag("WAL directory, if it is outside the data directory"),
};

/** Work on a log, and on other files of its member. */
export interface WalReading {
  /** How often the store is read completely. */
  readonly storeTimes: number;
  readonly printsRows: boolean;
}

/** Runs read-only work, and shows its progress on a terminal. */
export function walReading<T>(
  call: Call,
  { storeTimes, printsRows }: WalReading,
  work: (place: WalLocation) => T | Promise<T>,
): Promise<T> {
  const { values } = call;
  const [dataDir, walDir] = [values.text("data-dir"), values.text("wal-dir")];
  const passes = memberPasses(dataDir, walDir, storeTimes);
  return reading(call, { passes, isOfEtcd: false, printsRows }, (disk) =>
    work({ disk, dataDir, walDir }),
  );
}

/** The files of a member, of which the log is read once. */
export function memberPasses(dataDir: string, walDir: string, storeTimes: number): Passes[] {
  const snap = join(dataDir, "member/snap");
  return [
    { path: walDir === "" ? join(dataDir, "member/wal") : walDir, times: 1 },
    { path: join(snap, "db"), times: storeTimes },
    { path: join(snap, "store.lmdb/data.mdb"), times: storeTimes },
  ];
}
