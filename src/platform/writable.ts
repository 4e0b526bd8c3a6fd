// SPDX-License-Identifier: Apache-2.0

import { accessSync, constants, existsSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { systemErrorText } from "../base/system-error.ts";

/** The directory, or the nearest existing one above it. */
export function nearestExisting(directory: string): string {
  let nearest = directory;
  while (!existsSync(nearest) && dirname(nearest) !== nearest) nearest = dirname(nearest);
  return nearest;
}

export function checkWritable(directory: string, flag: string): void {
  accessibleDirectory(nearestExisting(directory), flag);
}

export function accessibleDirectory(path: string, flag: string): void {
  accessible(path, flag);
  if (!statSync(path).isDirectory())
    throw new Error(`cannot write to ${path}, which ${flag} needs: not a directory`);
}

export function accessible(path: string, flag: string): void {
  try {
    accessSync(path, constants.W_OK);
  } catch (error) {
    const text = `cannot write to ${path}, which ${flag} needs: ${systemErrorText(error)}`;
    throw new Error(text, { cause: error });
  }
}
