// SPDX-License-Identifier: Apache-2.0
//
// What a restore says about its source, and why it may not be the one that the user wants.

import { existsSync } from "node:fs";
import { isBucketUrl } from "../../../base/bucket-url.ts";
import { counted } from "../../../base/counted.ts";
import type { ChosenBackup } from "../../../cli/util/chosen-backup.ts";
import { bumpAbove, REVISIONS_AHEAD, type RestoreRequest } from "../../../offline/restore.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";
import { archiveDirectory, contradictedText, segmentAt } from "../../../recovery/files/index.ts";
import { backupsNextTo, describeBackup, markBeside } from "../../../recovery/read/backups.ts";
import type { Catalog } from "../../../recovery/read/catalog.ts";
import type { ChosenTimeline } from "../../../recovery/read/choose-timeline.ts";
import { hasAuthentication, isRecordedTerm } from "../../../recovery/read/recorded.ts";
import type { Replayed } from "../../../recovery/read/replay-archive.ts";
import { pointText } from "../../../recovery/read/target.ts";
import { sourceText, utcText } from "./backup-text.ts";

export interface SourceReport {
  readonly lines: readonly string[];
  /** The reasons not to give the result its name. */
  readonly doubts: readonly string[];
}

/**
 * The part of a request that lets the clock choose the revision. `bumpRevision` is what several members get
 * that etcd or an earlier release starts. They may have different files next to a named one, and need the same.
 * @param known a revision that clients have seen, apart from those of the backups
 */
export function defaultBump(snapshot: string, chosen: ChosenBackup | undefined, known = 0) {
  const seenRevision = Math.max(known, chosen?.catalog.highestRevision ?? highestNextTo(snapshot));
  const bumpRevision = chosen === undefined ? REVISIONS_AHEAD : bumpFor(chosen);
  return { bumpRevision, history: { kind: "new", seenRevision } } as const;
}

export function hasDefaultBump({ history }: RestoreRequest): boolean {
  return history?.kind === "new" && history.seenRevision !== undefined;
}

function highestNextTo(snapshot: string): number {
  const backups = existsSync(snapshot) ? backupsNextTo(new NodeDisk(), snapshot) : [];
  return Math.max(0, ...backups.map(({ revision = 0 }) => revision));
}

/** Above every revision of the other timelines, and of this one. */
function bumpFor({ catalog, path, target }: ChosenBackup) {
  const named = catalog.bases.find((base) => base.path === path)?.revision;
  const span = catalog.timelines.find(({ timeline }) => timeline === catalog.timeline);
  const revision = named ?? (target?.kind === "revision" ? target.revision : span?.lowestRevision);
  return bumpAbove(revision ?? catalog.bases[0]?.revision ?? 0, catalog.highestRevision);
}

/** Names the snapshot and its timeline. */
export function sourceReport(
  request: RestoreRequest,
  chosen: ChosenBackup | undefined,
): SourceReport {
  const { snapshot } = request;
  if (chosen === undefined) {
    if (!existsSync(snapshot)) return { lines: [], doubts: [] };
    const disk = new NodeDisk();
    const backup = describeBackup(disk, snapshot);
    const mark = markBeside(disk, backup);
    return {
      lines: [sourceText(backup)],
      doubts: [
        ...(mark ? [contradictedText(snapshot, mark)] : []),
        ...reusedRevisions(request, backup.revision, highestNextTo(snapshot)),
      ],
    };
  }
  const { catalog, path, point } = chosen;
  const backup = catalog.backups.find((each) => each.path === path);
  return {
    lines: [...(backup ? [sourceText(backup)] : []), ...timelineLines(catalog)],
    doubts: [
      ...(point.kind === "latest" ? missingWrites(catalog) : []),
      ...reusedRevisions(request, backup?.revision, catalog.highestRevision),
    ],
  };
}

export function replayReport(request: RestoreRequest, replayed: Replayed): SourceReport {
  const { backup, index, entries, timeline, revision, notices } = replayed;
  const catalog = request.archive?.catalog;
  const users = catalog && recordedUsers(catalog, backup, replayed);
  return {
    lines: [
      ...notices.map((text) => `Warning: ${text}`),
      `Replayed ${backup} to ${pointText(replayed)}, entry ${index}`,
      `Applied ${entries} archived ${entries === 1 ? "entry" : "entries"} of timeline ${timeline ?? "unknown"}`,
      ...(users?.lines ?? []),
    ],
    doubts: [
      ...(users?.doubts ?? []),
      ...reusedRevisions(request, revision, catalog?.highestRevision ?? 0),
    ],
  };
}

/** The signs that the cluster went on after the last point that can be restored. */
function missingWrites(catalog: ChosenTimeline): string[] {
  const { location, bases, segments, snapshots, ignored } = catalog;
  const [last] = bases.toSorted((a, b) => b.window.index - a.window.index);
  if (last === undefined) return [];
  const isLater = ({ timeline, lastIndex }: (typeof segments)[number]): boolean =>
    timeline === catalog.timeline && lastIndex > last.window.index;
  const instead = `to restore what there is, use --to ${last.window.revision}`;
  const doubts: string[] = [];
  const received = snapshots.findLast(isLater);
  if (received !== undefined)
    doubts.push(
      `the result would lack the writes up to ${pointText(received)}. A member received them in a Raft snapshot, and has ` +
        `saved no backup since. etcdx util recover can restore them from its data directory; ${instead}`,
    );
  const unread = ignored.filter((path) => {
    const segment = segmentAt(path.replace(/(\.seg)\b[^/]*$/, "$1"));
    // Without a record, the backup's timeline is unknown, so any later segment may continue it.
    const mayContinue = catalog.timeline === undefined && segment !== undefined;
    if (mayContinue) return segment.revision > last.window.revision;
    return segment === undefined || isLater(segment);
  });
  if (unread.length > 0)
    doubts.push(
      `${counted(unread.length, "segment")} may have later writes, but cannot be read, such as ${unread[0]}; ` +
        `unpack them under their original names, or ${instead}`,
    );
  const highest = segments.reduce((revision, each) => Math.max(revision, each.revision), 0);
  if (last.timeline === undefined && highest > last.window.revision)
    doubts.push(
      `the archive reaches revision ${highest}, but no record shows that it continues ${last.path}; ` +
        `copy the subdirectory .records too, or ${instead}`,
    );
  // `etcdx backup` creates that directory before its first backup.
  const isUncopied =
    isRecordedTerm(last.term) &&
    segments.length + ignored.length === 0 &&
    !isBucketUrl(location) &&
    !existsSync(archiveDirectory(location));
  if (isUncopied)
    doubts.push(
      `${location} lacks the subdirectory archive, which has the writes since the last backup; copy it too, or ${instead}`,
    );
  return doubts;
}

function timelineLines(catalog: ChosenTimeline): string[] {
  const unread = catalog.warnings.map((text) => `Warning: ignored a timeline's record: ${text}`);
  if (catalog.unused.length === 0) return unread;
  return [
    ...unread,
    `Warning: using timeline ${catalog.timeline}; ${catalog.location} also has:`,
    ...catalog.unused.map((text) => `  --timeline ${text}`),
  ];
}

/** Where a bump that does not follow the clock cannot protect clients. */
function reusedRevisions(request: RestoreRequest, revision: number | undefined, highest: number) {
  const { bumpRevision, format } = request;
  if (hasDefaultBump(request) && format === "etcdx") return [];
  if (bumpRevision === 0 || revision === undefined || highest < revision + bumpRevision) return [];
  return [
    `a backup in that directory has revision ${highest}, so clients may have seen the revisions that ` +
      `would follow; restore every member with --bump-revision ${bumpAbove(revision, highest)}`,
  ];
}

/**
 * What a restore from the files of `etcdx backup` lacks; nothing for other files.
 * @param reached the last entry that was applied to the backup
 */
function recordedUsers(
  { bases }: Catalog,
  backup: string,
  reached: { readonly index: number; readonly term: number },
) {
  const base = bases.find(({ path }) => path === backup);
  if (base === undefined || !isRecordedTerm(base.term)) return undefined;
  const state = hasAuthentication(base.term) ? "enabled" : "disabled";
  const source = `Users and roles are those of ${utcText(base.unixMs)}, with authentication ${state}: etcdx backup records only keys in between backups`;
  // A change is noticed some seconds late, so only the next backup shows that there was none.
  const [next] = bases
    .filter(({ timeline, index }) => timeline === base.timeline && index > reached.index)
    .sort((a, b) => a.index - b.index);
  const terms = [reached.term, next?.term ?? reached.term];
  if (terms.every((term) => term === base.term)) return { lines: [source], doubts: [] };
  const doubt =
    !hasAuthentication(base.term) && terms.some(hasAuthentication)
      ? "authentication may have been enabled between that backup and the target, and the restored cluster would accept every client: restore with --force, check its users, and run auth enable before clients can reach it"
      : "users, roles or authentication may have changed between that backup and the target: restore with --force, check them, and repeat the changes";
  return {
    lines: [source],
    doubts: [`${doubt}. A restore of the next backup by its name has its own users`],
  };
}
