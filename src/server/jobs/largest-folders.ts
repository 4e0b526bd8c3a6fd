// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../base/binary-string.ts";
import { pause, type Timers } from "../../base/contracts/timers.ts";
import { FOLDER_LEVELS, folderCut } from "../../base/folder-sizes.ts";
import { LargestSums } from "../../base/largest-sums.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { type Backend, unlessUnreadable } from "../../core/backend/index.ts";
import type { MvccStore } from "../../core/mvcc/index.ts";
import { PIECE, PIECE_PAUSE_MS, storedRevisions } from "./stored-revisions.ts";

const FOLDERS = 3;
/** Folders that are counted at a time; beyond it, the smaller half is forgotten. */
const COUNTED_MAX = 4096;
const ALL = Uint8Array.of(0);

/** What fills a store, in bytes of keys and values. */
export interface StoreUsage {
  /** The largest folders, each with its size and the part of it that is history. */
  readonly folders: readonly string[];
  /** The share that a compaction would free, from 0 to 1. */
  readonly historyShare: number;
}

/** Counts every stored revision, not only the current values: history often fills the quota. */
export async function largestFolders(
  backend: Pick<Backend, "scan">,
  store: Pick<MvccStore, "reader">,
  timers: Pick<Timers, "after">,
): Promise<StoreUsage> {
  const { largest, totalBytes } = await storedBytes(backend, timers);
  const current = new Map(largest.map(([name]) => [name, 0]));
  let currentBytes = 0;
  const reader = store.reader(ALL, ALL, { revision: 0, keysOnly: false, holds: false });
  while (typeof reader !== "string" && !reader.done) {
    const pairs = unlessUnreadable(() => reader.read(PIECE));
    // A page is corrupt, or a compaction has removed the history and what was left to read.
    if (pairs === undefined || pairs === "compacted")
      return { folders: largest.map(([name, bytes]) => describe(name, bytes, 0)), historyShare: 0 };
    for (const { key, valueBytes } of pairs) {
      currentBytes += key.length + valueBytes;
      for (const name of foldersOf(key)) {
        const before = current.get(name);
        if (before !== undefined) current.set(name, before + key.length + valueBytes);
      }
    }
    await pause(timers, PIECE_PAUSE_MS);
  }
  return {
    folders: largest.map(([name, bytes]) =>
      describe(name, bytes, bytes - (current.get(name) ?? 0)),
    ),
    historyShare: Math.max(1 - currentBytes / Math.max(totalBytes, 1), 0),
  };
}

async function storedBytes(backend: Pick<Backend, "scan">, timers: Pick<Timers, "after">) {
  const sizes = new LargestSums(COUNTED_MAX);
  let totalBytes = 0;
  await storedRevisions(backend, timers, ({ key, valueBytes }) => {
    const bytes = key.length + valueBytes;
    totalBytes += bytes;
    for (const name of foldersOf(key)) sizes.add(name, bytes);
    return true;
  });
  return { largest: sizes.largest(FOLDERS), totalBytes };
}

/** A key that is in no folder stands for itself. */
function foldersOf(key: Uint8Array): string[] {
  const names: string[] = [];
  let cut = folderCut(key, 0);
  for (; cut !== undefined && names.length < FOLDER_LEVELS; cut = folderCut(key, cut)) {
    names.push(binaryString(key.subarray(0, cut)));
  }
  return names.length === 0 ? [binaryString(key)] : names;
}

function describe(name: string, bytes: number, historyBytes: number): string {
  const megabytes = (count: number): number => Math.round(count / 1e5) / 10;
  const history =
    megabytes(historyBytes) > 0 ? `, ${megabytes(historyBytes)} MB of it history` : "";
  return `${escapeForTerminal(Buffer.from(name, "latin1"))} ${megabytes(bytes)} MB${history}`;
}
