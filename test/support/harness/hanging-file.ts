// SPDX-License-Identifier: Apache-2.0

import { execFileSync } from "node:child_process";
import { closeSync, constants, openSync, renameSync, rmSync } from "node:fs";
import { onTestFinished } from "vitest";

/**
 * Puts a named pipe in the place of a file, so that opening it hangs as on a lost network volume.
 * The result removes the pipe, and lets the waiting calls continue with an empty file.
 */
export function hangingFile(path: string): () => void {
  execFileSync("mkfifo", [`${path}.pipe`]);
  renameSync(`${path}.pipe`, path);
  let isHanging = true;
  const release = (): void => {
    if (!isHanging) return;
    isHanging = false;
    const fd = openSync(path, constants.O_RDWR);
    rmSync(path);
    closeSync(fd);
  };
  onTestFinished(release);
  return release;
}
