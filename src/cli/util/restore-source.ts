// SPDX-License-Identifier: Apache-2.0
//
// What a restore says about its source, so that an incomplete result does not look complete.

import { existsSync } from "node:fs";
import { bumpAbove, type RestoreRequest } from "../../offline/restore.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { backupsNextTo, describeBackup } from "../../recovery/read/backups.ts";
import type { ChosenTimeline } from "../../recovery/read/choose-timeline.ts";
import type { Replayed } from "../../recovery/read/replay-archive.ts";
import { pointText } from "../../recovery/read/target.ts";
import { sourceText } from "./backup-text.ts";
import type { ChosenBackup } from "./chosen-backup.ts";
import { recordedUsersLines } from "./recorded-users.ts";

/** The default bump: above every revision of the other timelines, and of this one. */
export function bumpFor({ catalog, path }: ChosenBackup, request: Pick<RestoreRequest, "archive">) {
  const target = request.archive?.target;
  const named = catalog.bases.find((base) => base.path === path)?.revision;
  const span = catalog.timelines.find(({ timeline }) => timeline === catalog.timeline);
  const revision = named ?? (target?.kind === "revision" ? target.revision : span?.lowestRevision);
  return bumpAbove(revision ?? catalog.bases[0]?.revision ?? 0, catalog.highestRevision);
}

/** Names the snapshot and its timeline. */
export function sourceLines(request: RestoreRequest, chosen: ChosenBackup | undefined): string[] {
  const { snapshot, archive } = request;
  if (chosen === undefined) {
    if (!existsSync(snapshot)) return [];
    const disk = new NodeDisk();
    const backup = describeBackup(disk, snapshot);
    const highest = Math.max(
      0,
      ...backupsNextTo(disk, snapshot).map(({ revision = 0 }) => revision),
    );
    return [sourceText(backup), ...bumpWarnings(request, backup.revision, highest)];
  }
  const { catalog, path } = chosen;
  if (archive !== undefined) return timelineWarnings(catalog);
  const backup = catalog.backups.find((each) => each.path === path);
  const base = catalog.bases.find((each) => each.path === path);
  const hint = base !== undefined && base.window.revision > base.revision;
  return [
    ...(backup ? [sourceText(backup)] : []),
    ...(hint
      ? [`The archive continues it to ${pointText(base.window)}, but is used only with --to`]
      : []),
    ...timelineWarnings(catalog),
    ...bumpWarnings(request, backup?.revision, catalog.highestRevision),
  ];
}

export function replayedLines(request: RestoreRequest, replayed: Replayed): string[] {
  const { backup, index, entries, timeline, revision } = replayed;
  const catalog = request.archive?.catalog;
  const [ignored] = catalog?.ignored ?? [];
  return [
    ...replayed.notices.map((text) => `Warning: ${text}`),
    `Replayed ${backup} to ${pointText(replayed)}, entry ${index}`,
    `Applied ${entries} archived ${entries === 1 ? "entry" : "entries"} of timeline ${timeline ?? "unknown"}`,
    ...(catalog === undefined ? [] : recordedUsersLines(catalog, backup, replayed)),
    ...endWarnings(request, replayed),
    ...(ignored === undefined
      ? []
      : [
          `Warning: ignored ${catalog?.ignored.length} renamed or compressed segments, such as ${ignored}`,
        ]),
    ...bumpWarnings(request, revision, catalog?.highestRevision ?? 0),
  ];
}

/** The signs that the cluster went on after the end of the archive. */
function endWarnings({ archive, snapshot }: RestoreRequest, replayed: Replayed): string[] {
  if (archive?.target.kind !== "latest") return [];
  const { segments, snapshots } = archive.catalog;
  const reachesEnd = ({ timeline, lastIndex }: (typeof segments)[number]): boolean =>
    timeline === replayed.timeline && lastIndex >= replayed.index;
  const received = snapshots.findLast(reachesEnd);
  if (received !== undefined && received.lastIndex > replayed.index) {
    return [
      `Warning: the result lacks the writes up to ${pointText(received)}. A member received them in a Raft ` +
        "snapshot, and has saved no backup since. Keep its data directory, from which etcdx util recover can restore them",
    ];
  }
  if (received !== undefined || segments.some(reachesEnd)) return [];
  return [
    `Warning: the result is the backup alone: ${snapshot} and its subdirectory archive have no segment that continues the backup`,
  ];
}

export function timelineWarnings(catalog: ChosenTimeline): string[] {
  const unread = catalog.warnings.map((text) => `Warning: ignored a timeline's record: ${text}`);
  if (catalog.unused.length === 0) return unread;
  return [
    ...unread,
    `Warning: using timeline ${catalog.timeline}; ${catalog.location} also has:`,
    ...catalog.unused.map((text) => `  --timeline ${text}`),
  ];
}

/** Where the bump cannot protect clients. */
function bumpWarnings(request: RestoreRequest, revision: number | undefined, highest: number) {
  const { bumpRevision, keepsHistory, format } = request;
  if (bumpRevision === 0 || revision === undefined) return [];
  const reused =
    `Warning: a backup in that directory has revision ${highest}, so clients may have seen the ` +
    `revisions that follow; restore every member with --bump-revision ${bumpAbove(revision, highest)} instead`;
  const unmarked =
    "Warning: Go etcd reports the skipped revisions as compacted only with --mark-compacted";
  return [
    ...(highest >= revision + bumpRevision ? [reused] : []),
    ...(keepsHistory && format === "go" ? [unmarked] : []),
  ];
}
