// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../../base/contracts/logger.ts";
import { hexId } from "../headers.ts";

const CALLER = "peers/state/repeated-snapshots-log.ts";
const SERIES_LENGTH = 3;
/** A longer pause between two transfers ends a series. It allows for installing a large snapshot. */
const PAUSE_MS_MAX = 600_000;

/** Returns a function for each completed transfer, which warns once of a series to the same member. */
export function repeatedSnapshotsLog(logger: Logger) {
  const series = new Map<bigint, { readonly length: number; readonly endMs: number }>();
  return (to: bigint, startMs: number, endMs: number): void => {
    for (const [id, last] of series) if (startMs - last.endMs > PAUSE_MS_MAX) series.delete(id);
    const length = (series.get(to)?.length ?? 0) + 1;
    series.set(to, { length, endMs });
    if (length !== SERIES_LENGTH) return;
    logger.log("warn", CALLER, "a member needs one Raft snapshot after another", {
      "remote-peer-id": hexId(to),
      fix: "unless it keeps restarting, it cannot catch up with the writes: reduce them, or raise --snapshot-catchup-entries",
    });
  };
}
