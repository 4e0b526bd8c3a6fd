// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import type { Window } from "../../core/archive/index.ts";
import { newestBackup } from "../backups.ts";
import { OfflineError } from "../errors.ts";
import type { Catalog, ChainBase } from "./catalog.ts";
import { type Applied, ChainReader } from "./chain-reader.ts";
import type { ArchiveSource } from "./choose-timeline.ts";
import { pointText, type Target, targetText } from "./target.ts";

/** Unless a segment says when, a backup may have writes until this long after the time in its name. */
const BACKUP_START_MS_MAX = 60_000;

export interface Chain {
  readonly base: ChainBase;
  readonly reader: ChainReader;
  readonly start: Applied;
}

/** The newest backup before the target. Throws if it is known that the archive does not reach it. */
export async function chooseChain(disk: Disk, source: ArchiveSource): Promise<Chain> {
  const { catalog, target, identities } = source;
  const readerOf = (base: ChainBase) => new ChainReader(disk, catalog, base, identities);
  const newest = newestBackup(
    catalog.backups,
    catalog.location,
    target.kind === "latest" ? Infinity : Number.MAX_VALUE,
    "set --to to a revision or a time",
  );
  const bases =
    target.kind === "latest"
      ? catalog.bases.filter(({ path }) => path === newest)
      : target.kind === "time"
        ? catalog.bases.filter(({ unixMs }) => unixMs <= target.unixMs)
        : basesFor(target.revision, catalog, readerOf);
  for (const base of bases) {
    const reader = readerOf(base);
    const { appliedMs = Infinity, ...start } = await reader.start();
    const latestMs = Math.min(appliedMs, base.unixMs + BACKUP_START_MS_MAX);
    if (target.kind !== "time" || latestMs <= target.unixMs || isOnlyAt(base, bases, target.unixMs))
      return { base, reader, start };
  }
  if (target.kind === "latest" || catalog.bases.length === 0)
    throw new OfflineError(`${newest} is unreadable; move it away to use an earlier backup`);
  throw unreachable(catalog, target, "no backup is that old", undefined);
}

/** The time in a backup's name is printed as recoverable, also where no earlier chain reaches it. */
function isOnlyAt(base: ChainBase, bases: readonly ChainBase[], unixMs: number): boolean {
  return (
    base.unixMs === unixMs && bases.every((each) => each === base || each.window.unixMs < unixMs)
  );
}

function basesFor(
  revision: number,
  catalog: Catalog,
  readerOf: (base: ChainBase) => ChainReader,
): ChainBase[] {
  const earlier = catalog.bases.filter((base) => base.revision <= revision);
  // A backup of that very revision may include later changes of leases and users.
  const order = (base: ChainBase): number => (base.revision === revision ? 0 : base.revision);
  const covering = earlier
    .filter(({ window }) => window.revision >= revision)
    .sort((a, b) => order(b) - order(a));
  const [first] = covering;
  const [nearest] = earlier.toSorted((a, b) => b.window.revision - a.window.revision);
  if (first !== undefined || nearest === undefined) return covering;
  const { reason } = readerOf(nearest).lacking(nearest.window);
  throw unreachable(catalog, { kind: "revision", revision }, reason, nearest.window);
}

/** The error for a target that cannot be restored; `before` is the last point that can. */
export function unreachable(
  { bases, timelines }: Catalog,
  target: Target,
  reason: string,
  before: Window | undefined,
): OfflineError {
  const isAfter = ({ revision, unixMs }: ChainBase): boolean =>
    target.kind === "time"
      ? unixMs + BACKUP_START_MS_MAX > target.unixMs && revision > (before?.revision ?? 0)
      : target.kind === "revision" && revision > target.revision;
  const [after] = bases.filter(isAfter).sort((a, b) => a.revision - b.revision);
  const points = [before, after].flatMap((point) => (point ? [pointText(point)] : []));
  const nearest = `the nearest recoverable ${points.length > 1 ? "points are" : "point is"}`;
  const advice = points.length === 0 ? "" : `; ${nearest} ${points.join(" and ")}`;
  const others = timelines.length > 1 ? "; snapshot list shows other timelines for --timeline" : "";
  return new OfflineError(`cannot restore to ${targetText(target)}: ${reason}${advice}${others}`);
}
