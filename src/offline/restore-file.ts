// SPDX-License-Identifier: Apache-2.0

import { dirname, join, resolve } from "node:path";
import type { Disk } from "../base/contracts/disk.ts";
import { OperatingError } from "../base/operating-error.ts";
import { describeFailure, type Spelling } from "../member/conversion/describe-failure.ts";
import { StoppedError } from "../member/conversion/work-thread.ts";
import { type BuildHooks, buildInWorker } from "./build/build-in-worker.ts";
import type { SnapshotJob } from "./build/snapshot-build.ts";
import { UnfinishedDirectory } from "./unfinished-directory.ts";

/**
 * Writes the state at a point of the archive as a snapshot file. Rejects with an `OperatingError` on
 * failure, or with a `StoppedError` when aborted; either leaves no files. What a killed process has left is
 * removed by the next one with the same output.
 */
export async function restoreToFile(
  disk: Disk,
  output: string,
  request: Pick<SnapshotJob, "archive" | "bumpRevision" | "followsClock">,
  hooks: BuildHooks,
): Promise<void> {
  const path = resolve(output);
  const spelling: Spelling = [[path, output]];
  let unfinished: UnfinishedDirectory | undefined;
  try {
    if (disk.stat(path) !== undefined)
      throw new OperatingError(`${output} already exists; set --output to a new file`);
    if (disk.stat(dirname(path))?.isDirectory !== true)
      throw new OperatingError(
        `${dirname(output)} is not a directory; create it, or change --output`,
      );
    unfinished = await UnfinishedDirectory.open(disk, path);
    const directory = unfinished.path;
    const target = join(directory, "snapshot.db");
    await buildInWorker({ kind: "snapshot", spelling, ...request, directory, target }, hooks);
    hooks.confirm?.();
    disk.rename(target, path);
    disk.syncDirectory(dirname(path));
  } catch (cause) {
    throw cause instanceof StoppedError ? cause : describeFailure(cause, spelling);
  } finally {
    await unfinished?.close();
  }
}
