// SPDX-License-Identifier: Apache-2.0
//
// A member stops when it finds corruption, before a scrape can see that. So `member/last-corruption`
// keeps the finding, and the member reports it as a metric after its repair.

import { join } from "node:path";
import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import { readSmallFile, writeSmallFile } from "../../base/small-file.ts";
import { WalError } from "../../core/wal/index.ts";
import type { DataPaths } from "./data-dir.ts";

export interface CorruptionRecord {
  /** Unix time of the finding. */
  readonly timeMs: number;
  readonly file: string;
  readonly problem: string;
}

const pathOf = ({ member }: DataPaths): string => join(member, "last-corruption");

/** A disk that fails to write the record must not prevent the repair. */
export function recordCorruption(disk: Disk, paths: DataPaths, { message, cause }: Error): void {
  const file = cause instanceof WalError ? cause.file : paths.storeFile;
  const record: CorruptionRecord = { timeMs: Date.now(), file, problem: message };
  try {
    writeSmallFile(disk, pathOf(paths), `${JSON.stringify(record)}\n`);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
}

/** Undefined if there is no readable record. */
export function lastCorruption(disk: Disk, paths: DataPaths): CorruptionRecord | undefined {
  try {
    const { timeMs, file, problem } = JSON.parse(readSmallFile(disk, pathOf(paths))) ?? {};
    const isValid = typeof timeMs === "number" && typeof file === "string";
    return isValid ? { timeMs, file, problem: String(problem) } : undefined;
  } catch (error) {
    if (error instanceof DiskError || error instanceof SyntaxError) return undefined;
    throw error;
  }
}
