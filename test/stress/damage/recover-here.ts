// SPDX-License-Identifier: Apache-2.0
//
// What `util recover --salvage` does and prints, in the campaign's process. A new process and its thread
// would take half of a case's CPU time.

import { lossText } from "../../../src/commands/util/recover/repair-text.ts";
import { buildRestored, type RestoreNote } from "../../../src/offline/build/restore-build.ts";
import { chooseRepair } from "../../../src/offline/repair/choose-repair.ts";
import { inspectDataDir } from "../../../src/offline/repair/inspect-data-dir.ts";
import { type RecoverRequest, recover } from "../../../src/offline/repair/recover.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";

export async function recoverHere(
  directories: readonly string[],
  request: RecoverRequest,
): Promise<string> {
  const disk = new NodeDisk();
  const all = directories.map((dataDir) => inspectDataDir({ disk, dataDir, walDir: "" }));
  const best = chooseRepair(disk, await Promise.all(all), true);
  const notes: RestoreNote[] = [];
  const note = (about: RestoreNote): void => void notes.push(about);
  const hooks = { report: () => {}, note, signal: new AbortController().signal };
  await recover(disk, best, request, hooks, async (job) => {
    if (job.kind === "restore") await buildRestored(disk, job, { progress: () => {}, note });
  });
  return lossText(
    best,
    notes.find((each) => each.kind === "salvaged"),
  );
}
