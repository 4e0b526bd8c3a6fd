// SPDX-License-Identifier: Apache-2.0
//
// The states of `diff --from`.

import type { KeyRange } from "../../../base/key-range.ts";
import type { Call } from "../../../cli/command.ts";
import { periodEnd } from "../../../cli/flags/recovery-flags.ts";
import { withArchivedKeys } from "../../../cli/keys/open-archive.ts";
import { withSnapshot } from "../../../cli/keys/snapshot-source.ts";
import { backupAt } from "../../../cli/util/chosen-backup.ts";
import {
  type ArchiveLocation,
  listArchive,
  sourceOf,
} from "../../../recovery/history/archive-choice.ts";
import type { OpenKeys } from "../../../recovery/history/key-source.ts";
import type { ArchiveSource } from "../../../recovery/read/choose-timeline.ts";
import type { Target } from "../../../recovery/read/target.ts";

/** `after` is left out if that state is the cluster's. */
export async function archivedSides(
  call: Call,
  location: ArchiveLocation,
  range: KeyRange,
  start: Exclude<Target, { kind: "latest" }> | undefined,
): Promise<{ before: OpenKeys; after?: OpenKeys }> {
  const { values } = call;
  const startFlag = ["at", "since"].find((name) => values.text(name) !== "") ?? "from-rev";
  const revision = values.counter("to-rev");
  const end =
    revision === 0
      ? periodEnd(values.text("until"), start, startFlag)
      : ({ kind: "revision", revision } as const);
  const listed = await listArchive(location);
  const source = sourceOf(listed, start ?? { kind: "latest" }, `--${startFlag}`);
  const side =
    (of: ArchiveSource): OpenKeys =>
    (work) =>
      withArchivedKeys(call, of, range, work);
  // Without an archive, a time selects the last backup before it.
  const isBackup = start === undefined || (startFlag === "at" && listed.all.segments.length === 0);
  const before = isBackup
    ? backupSide(source, start?.kind === "time" ? start.unixMs : Infinity)
    : side({ ...source, flag: "--from-rev" });
  if (end === undefined) return { before };
  const later = sourceOf(listed, end, revision === 0 ? "--until" : "--to-rev");
  const [from, to] = [source, later].map(({ catalog }) => catalog.timeline);
  if (from && to && from !== to)
    call.reporter.note(
      `this compares timeline ${from} with timeline ${to}; --timeline selects one for both`,
    );
  return { before, after: side(later) };
}

function backupSide({ catalog, identities }: ArchiveSource, unixMs: number): OpenKeys {
  const path = backupAt(catalog, unixMs);
  return (work) => withSnapshot(path, identities, 0, work);
}
