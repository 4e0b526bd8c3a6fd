// SPDX-License-Identifier: Apache-2.0
//
// The states of `diff --from`.

import { OperatingError } from "../../base/operating-error.ts";
import {
  covers,
  listArchive,
  sourceOf,
  withArchivedKeys,
} from "../../recovery/history/archive-choice.ts";
import type { OpenKeys } from "../../recovery/history/key-source.ts";
import type { ArchiveSource } from "../../recovery/read/choose-timeline.ts";
import { pointText, type Target, targetText } from "../../recovery/read/target.ts";
import type { Call } from "../command.ts";
import { type ArchiveFlags, periodEnd } from "../flags/recovery-flags.ts";
import { backupAt, withLocalSnapshot } from "../util/chosen-backup.ts";
import { withSnapshot } from "./snapshot-source.ts";

/** `after` is left out if that state is the cluster's. */
export async function archivedSides(
  call: Call,
  flags: ArchiveFlags,
  start: Exclude<Target, { kind: "latest" }> | undefined,
): Promise<{ before: OpenKeys; after?: OpenKeys }> {
  const { values } = call;
  const startFlag = ["at", "since"].find((name) => values.text(name) !== "") ?? "from-rev";
  const toRevision = values.counter("to-rev");
  // With --at or a backup, scripts of earlier releases mean a revision of the cluster.
  const hasPair = start !== undefined && startFlag !== "at" && toRevision !== 0;
  const until = periodEnd(values.text("until"), start, startFlag);
  const end = hasPair ? ({ kind: "revision", revision: toRevision } as const) : until;
  const listed = await listArchive(flags);
  const source = sourceOf(listed, start ?? { kind: "latest" }, `--${startFlag}`);
  const before: OpenKeys =
    start === undefined
      ? backupSide(source, Infinity)
      : start.kind === "time" && startFlag === "at"
        ? sideByTime(call, source, start.unixMs)
        : (work) => withArchivedKeys(call, source, work);
  if (end === undefined) return { before };
  const later = sourceOf(listed, end, hasPair ? "--to-rev" : "--until");
  const [from, to] = [source, later].map(({ catalog }) => catalog.timeline);
  if (from && to && from !== to)
    call.terminal.error(
      `Warning: this compares timeline ${from} with timeline ${to}; --timeline selects one for both\n`,
    );
  return { before, after: (work) => withArchivedKeys(call, later, work) };
}

function backupSide({ catalog, identities }: ArchiveSource, unixMs: number): OpenKeys {
  const path = backupAt(catalog, unixMs);
  return (work) => withLocalSnapshot(path, identities, (local) => withSnapshot(local, 0, work));
}

/**
 * The state at a time. If the archive lacks that exact state, it is the last earlier one, since
 * `--at` accepts any time after a backup.
 */
function sideByTime(call: Call, source: ArchiveSource, unixMs: number): OpenKeys {
  const { catalog, target } = source;
  const warn = (problem: string, instead: string): void =>
    call.terminal.error(`Warning: ${problem}; the comparison starts from ${instead}\n`);
  const backup = backupSide(source, unixMs);
  const path = backupAt(catalog, unixMs);
  const base = catalog.bases.find((each) => each.path === path);
  const isCovered = catalog.bases.some((each) => covers(each, target));
  return async (work) => {
    if (catalog.segments.length === 0) return backup(work);
    let problem = `the archive lacks ${targetText(target)}`;
    if (isCovered || (base !== undefined && base.window.revision > base.revision)) {
      const revision = base?.window.revision ?? 0;
      const nearest = isCovered
        ? source
        : { ...source, target: { kind: "revision", revision } as const };
      let isOpen = false;
      try {
        return await withArchivedKeys(call, nearest, (keys) => {
          isOpen = true;
          if (!isCovered && base) warn(problem, pointText(base.window));
          return work(keys);
        });
      } catch (error) {
        if (isOpen || !(error instanceof OperatingError)) throw error;
        problem = error.message;
      }
    }
    return backup((keys) => {
      warn(problem, `the backup ${path}`);
      return work(keys);
    });
  };
}
