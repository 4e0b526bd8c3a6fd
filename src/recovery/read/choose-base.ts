// SPDX-License-Identifier: Apache-2.0

import { resolve } from "node:path";
import { isBucketUrl } from "../../base/bucket-url.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { byPosition, fingerprintOf, overlapsAmong, type Window } from "../../core/archive/index.ts";
import { contradictedError } from "../files/index.ts";
import { newestBackup } from "./backups.ts";
import type { Catalog, ChainBase } from "./catalog.ts";
import { type Applied, ChainReader } from "./chain-reader.ts";
import { type ArchiveSource, conflictError, conflictIn } from "./choose-timeline.ts";
import { SegmentCache } from "./segment-cache.ts";
import { pointText, targetText } from "./target.ts";

/** Unless a segment says when, a backup may have writes until this long after the time in its name. */
const BACKUP_START_MS_MAX = 60_000;

/** The overlapping segments that are read to find a fork, the latest first. */
const OVERLAPS_MAX = 16;

export interface Chain {
  readonly base: ChainBase;
  readonly reader: ChainReader;
  readonly start: Applied;
}

/**
 * The chains that may lead to the target, from the newest backup before it on; further ones replace a
 * corrupt backup. Throws if it is known that the archive does not reach the target.
 */
export async function* chainsTo(disk: Disk, source: ArchiveSource): AsyncGenerator<Chain> {
  const { catalog, target, identities, flag = "--to" } = source;
  const readerOf = (base: ChainBase) => new ChainReader(disk, catalog, base, identities);
  const newest = newestBackup(
    catalog.backups,
    catalog.location,
    target.kind === "latest" ? Infinity : Number.MAX_VALUE,
    `set ${flag} to a revision or a time`,
  );
  const bases =
    (await baseBeforeFork(disk, source)) ??
    (target.kind === "latest"
      ? basesForEndOf(newest, catalog)
      : target.kind === "time"
        ? catalog.bases.filter(({ unixMs }) => unixMs <= target.unixMs)
        : basesFor(target.revision, source, readerOf));
  let isFound = false;
  let refusal: OperatingError | undefined;
  for (const base of bases) {
    if (base.contradiction !== undefined) {
      refusal ??= contradictedError(base.path, base.contradiction);
      continue;
    }
    const reader = readerOf(base);
    const { appliedMs = Infinity, isTimeKnown, ...start } = await reader.start();
    const latestMs = Math.min(appliedMs, savedMs(disk, base));
    if (target.kind === "time" && latestMs > target.unixMs) {
      // The time in a backup's name is printed as recoverable, also where no earlier chain reaches it.
      const isPrinted = base.unixMs === target.unixMs;
      const hasOther = bases.some((each) => each !== base && each.window.unixMs >= target.unixMs);
      if (hasOther || (isTimeKnown && !isPrinted)) continue;
      if (!isPrinted)
        throw new OperatingError(
          `${base.path} was begun shortly before ${targetText(target)}, and no segment shows the time of its ` +
            `last write, so it may have later writes; to use its state, set ${flag} ${base.revision}`,
        );
    }
    isFound = true;
    yield { base, reader, start };
  }
  if (isFound) return;
  if (refusal !== undefined) throw refusal;
  if (target.kind === "latest" || catalog.bases.length === 0)
    throw new OperatingError(
      `${newest} is unreadable; set ${flag} to a revision or a time, or move it away`,
    );
  throw unreachable(source, "no backup is that old", undefined);
}

/** The time by which a backup had its state. Copying a file can only make its time later. */
function savedMs(disk: Disk, { path, unixMs }: ChainBase): number {
  const { modifiedMs = 0 } = (isBucketUrl(path) ? undefined : disk.stat(resolve(path))) ?? {};
  return Math.min(modifiedMs >= unixMs ? modifiedMs : Infinity, unixMs + BACKUP_START_MS_MAX);
}

/** This backup, and the earlier ones whose chains reach as far. */
function basesForEndOf(path: string, { bases }: Catalog): ChainBase[] {
  const newest = bases.find((base) => base.path === path);
  if (newest === undefined) return [];
  const reachesEnd = ({ timeline, window }: ChainBase): boolean =>
    timeline === newest.timeline && window.index >= newest.window.index;
  return [newest, ...bases.filter((base) => base !== newest && reachesEnd(base))];
}

/**
 * If two clusters have written one timeline, a later backup may be of either. A replay from the
 * oldest one passes the fork, and stops there unless the user has selected a branch.
 */
async function baseBeforeFork(disk: Disk, { catalog, target, identities }: ArchiveSource) {
  const conflict =
    conflictIn(catalog) ?? (await differingOverlap(disk, { catalog, target, identities }));
  if (conflict === undefined) return undefined;
  const [oldest] = catalog.bases.toSorted(byPosition);
  const forked = catalog.segments.filter(({ path }) => conflict.paths.includes(path));
  if (
    oldest === undefined ||
    !conflict.isOfSegments ||
    forked.some(({ lastIndex }) => lastIndex <= oldest.index)
  )
    throw conflictError(catalog, conflict.paths);
  const isTooNew =
    target.kind === "time"
      ? oldest.unixMs > target.unixMs
      : target.kind === "revision" && oldest.revision > target.revision;
  return isTooNew ? [] : [oldest];
}

async function differingOverlap(disk: Disk, { catalog, identities }: ArchiveSource) {
  if (catalog.isLegacy) return undefined;
  const own = catalog.segments.filter(({ timeline }) => timeline === catalog.timeline);
  for (const pair of overlapsAmong(own).slice(-OVERLAPS_MAX).reverse()) {
    const cache = new SegmentCache(disk, pair, identities);
    const index = Math.min(pair[0].lastIndex, pair[1].lastIndex);
    const fingerprints = new Set<number>();
    for (const file of pair) {
      const body = await cache.readOptional(file);
      const entry = typeof body === "string" ? undefined : body.entries[index - file.firstIndex];
      if (entry !== undefined) fingerprints.add(fingerprintOf(entry));
    }
    if (fingerprints.size > 1) return { isOfSegments: true, paths: pair.map(({ path }) => path) };
  }
  return undefined;
}

function basesFor(
  revision: number,
  source: ArchiveSource,
  readerOf: (base: ChainBase) => ChainReader,
): ChainBase[] {
  const earlier = source.catalog.bases.filter((base) => base.revision <= revision);
  // A backup of that very revision may include later changes of leases and users.
  const order = (base: ChainBase): number => (base.revision === revision ? 0 : base.revision);
  const covering = earlier
    .filter(({ window }) => window.revision >= revision)
    .sort((a, b) => order(b) - order(a));
  const [first] = covering;
  const [nearest] = earlier.toSorted((a, b) => b.window.revision - a.window.revision);
  if (first !== undefined || nearest === undefined) return covering;
  const { reason } = readerOf(nearest).lacking(nearest.window);
  throw unreachable(source, reason, nearest.window);
}

/** The error for a target that cannot be restored; `before` is the last point that can. */
export function unreachable(
  { catalog: { bases, timelines }, target, flag }: ArchiveSource,
  reason: string,
  before: Window | undefined,
): OperatingError {
  const isAfter = ({ revision, unixMs }: ChainBase): boolean =>
    target.kind === "time"
      ? unixMs + BACKUP_START_MS_MAX > target.unixMs && revision > (before?.revision ?? 0)
      : target.kind === "revision" && revision > target.revision;
  const [after] = bases.filter(isAfter).sort((a, b) => a.revision - b.revision);
  const points = [before, after].flatMap((point) => (point ? [pointText(point)] : []));
  const nearest = `the nearest recoverable ${points.length > 1 ? "points are" : "point is"}`;
  const advice = points.length === 0 ? "" : `; ${nearest} ${points.join(" and ")}`;
  const others = timelines.length > 1 ? "; snapshot list shows other timelines for --timeline" : "";
  const action = flag === undefined ? "restore to" : "read";
  return new OperatingError(`cannot ${action} ${targetText(target)}: ${reason}${advice}${others}`);
}
