// SPDX-License-Identifier: Apache-2.0

import { type BackupInfo, backupsIn, newestBackup } from "../../offline/backups.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { badArguments } from "../failures/exit-code.ts";
import type { FlagValues } from "../flags/flag.ts";
import { pointInTime } from "../flags/point-in-time.ts";
import { offlineNow } from "./database.ts";

export interface ChosenBackup {
  readonly path: string;
  /** All in its directory. */
  readonly among: readonly BackupInfo[];
}

/** The regular backup that `--from` and `--at` mean; undefined without them. */
export function chosenBackup(values: FlagValues): ChosenBackup | undefined {
  const [directory, at] = [values.ownText("from"), values.ownText("at")];
  if (directory === "") {
    if (at === "") return undefined;
    throw badArguments("--at needs --from with a directory");
  }
  const untilMs = at === "" ? Number.POSITIVE_INFINITY : pointInTime("at", at);
  const among = offlineNow(() => backupsIn(new NodeDisk(), directory));
  return { path: offlineNow(() => newestBackup(among, directory, untilMs)), among };
}
