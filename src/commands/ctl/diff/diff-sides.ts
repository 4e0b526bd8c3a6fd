// SPDX-License-Identifier: Apache-2.0
//
// The two states that the flags of `diff` select.

import type { KeyRange } from "../../../base/key-range.ts";
import { OperatingError } from "../../../base/operating-error.ts";
import type { Call } from "../../../cli/command.ts";
import { type Session, withClient } from "../../../cli/connect.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";
import { pointInTime, sinceTime } from "../../../cli/flags/point-in-time.ts";
import { archiveOf, wantedTimeline } from "../../../cli/flags/recovery-flags.ts";
import { withKeys } from "../../../cli/keys/open-keys.ts";
import type { OpenKeys } from "../../../recovery/history/key-source.ts";
import { RevisionTimes } from "../../../recovery/history/revision-times.ts";
import { absenceText, type Target } from "../../../recovery/read/target.ts";

export async function diffSides(call: Call, session: Session, range: KeyRange) {
  const { values } = call;
  const snapshot = values.text("snapshot");
  const keys =
    (revision: number, path = ""): OpenKeys =>
    (work) =>
      withKeys(call, session, { range, revision, snapshot: path }, work);
  const start = startOf(call);
  const after = keys(values.counter("to-rev"));
  const archive = archiveOf(values);
  if (archive !== undefined) {
    const { archivedSides } = await import("./diff-archive.ts");
    return { after, ...(await archivedSides(call, archive, range, start)) };
  }
  if (start?.kind === "time") {
    const advice = "--from-rev REVISION, --snapshot FILE or --from BACKUP_DIRECTORY";
    const find = (times: RevisionTimes) => times.revisionsAt(start.unixMs, advice);
    const { options } = session;
    const { revision, latest } = await withClient(options, () => RevisionTimes.with(options, find));
    if (latest > revision)
      throw new OperatingError(absenceText(start, revision, latest, "--from-rev"));
    return { before: keys(revision), after };
  }
  return { before: keys(values.counter("from-rev"), snapshot), after };
}

/** The revision or the time to compare from; undefined for a snapshot or the newest backup. */
function startOf({ values }: Call): Exclude<Target, { kind: "latest" }> | undefined {
  const [since, at, snapshot] = [values.text("since"), values.text("at"), values.text("snapshot")];
  const revision = values.counter("from-rev");
  const isArchive = values.text("from") !== "" || at !== "" || wantedTimeline(values) !== "";
  // The revision may be one of the snapshot.
  const points = [since !== "", at !== "", snapshot !== "" || revision !== 0].filter(Boolean);
  if (points.length > 1 || (isArchive ? snapshot !== "" : points.length === 0)) {
    throw badArguments(
      "diff needs one starting point: --since TIME, --from-rev REVISION, --snapshot FILE or --from DIRECTORY",
    );
  }
  const stray = ["at", "until"].find((name) => values.text(name) !== "");
  if (stray !== undefined && values.text("from") === "")
    throw badArguments(`--${stray} needs --from with a directory`);
  if (values.changed("until") && values.changed("to-rev"))
    throw badArguments("set only one of --until and --to-rev");
  if (at !== "") return { kind: "time", unixMs: pointInTime("at", at) };
  if (since === "") return revision === 0 ? undefined : { kind: "revision", revision };
  return { kind: "time", unixMs: sinceTime(since) };
}
