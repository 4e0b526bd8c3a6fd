// SPDX-License-Identifier: Apache-2.0

import { equalBytes } from "../../base/bytes.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { type LogRun, runEntries } from "../../core/wal/index.ts";
import type { Remains } from "./inspect-data-dir.ts";

/**
 * Two bootstraps with the same flags give the same IDs to different Raft logs.
 * @throws {OperatingError} if two directories have entries that no single log can have
 */
export function refuseContradiction(disk: Disk, all: readonly Remains[]): void {
  for (const [at, one] of all.entries()) {
    for (const other of all.slice(at + 1)) {
      const [index] = one.runs.flatMap((run) =>
        other.runs.flatMap((otherRun) => firstContradiction(disk, run, otherRun) ?? []),
      );
      if (index === undefined) continue;
      throw new OperatingError(
        `${one.dataDir} and ${other.dataDir} have different entries at index ${index}, so they are of two ` +
          "clusters with the same ID, and each has writes that the other lacks; name the directories of one",
      );
    }
  }
}

/** In one log, an index and a term identify an entry, and a committed index has one term. */
function firstContradiction(disk: Disk, one: LogRun, other: LogRun): number | undefined {
  const [from, to] = [Math.max(one.base, other.base), Math.min(one.last, other.last)];
  if (from >= to) return undefined;
  const others = runEntries(disk, other, from, to);
  try {
    for (const { index, term, data } of runEntries(disk, one, from, to)) {
      const { value: twin, done } = others.next();
      if (done) break;
      const isCommitted = index <= Math.min(one.commit, other.commit);
      if (term === twin.term ? !equalBytes(data, twin.data) : isCommitted) return index;
    }
    return undefined;
  } finally {
    others.return(undefined);
  }
}
