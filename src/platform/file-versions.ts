// SPDX-License-Identifier: Apache-2.0

import { type BigIntStats, statfsSync, statSync } from "node:fs";
import { stat } from "node:fs/promises";
import { errorText } from "../base/error-text.ts";

/** The types of tmpfs and ramfs, on which Kubernetes and systemd provide secrets. */
const MEMORY_FILE_SYSTEMS: ReadonlySet<number> = new Set([0x01021994, 0x858458f6]);

/** A value that changes when one of the files does. Never throws: a file may be out of reach. */
export function fileVersions(paths: readonly string[]): string {
  return paths.map(fileVersion).join();
}

/** The value of `fileVersions`, without blocking. */
export async function fileVersionsAsync(paths: readonly string[]): Promise<string> {
  const versions = paths.map((path) => stat(path, { bigint: true }).then(versionOf, errorText));
  return (await Promise.all(versions)).join();
}

function versionOf({ ino, mtimeNs, size }: BigIntStats): string {
  return `${ino} ${mtimeNs} ${size}`;
}

function fileVersion(path: string): string {
  try {
    return versionOf(statSync(path, { bigint: true }));
  } catch (error) {
    return errorText(error);
  }
}

/**
 * Whether `stat` of a file adds no volume to those that the process depends on: the file is in
 * memory, or on the volume from which the kernel reads the program's code.
 */
export function isOnProgramVolume(path: string): boolean {
  try {
    const { dev } = statSync(path);
    return dev === statSync(process.execPath).dev || MEMORY_FILE_SYSTEMS.has(statfsSync(path).type);
  } catch {
    return false;
  }
}
