// SPDX-License-Identifier: Apache-2.0
//
// What `--from`, `--at`, `--to` and `--timeline` select.

import { NodeDisk } from "../../platform/node-disk.ts";
import { contradictedError } from "../../recovery/files/index.ts";
import { newestBackup } from "../../recovery/read/backups.ts";
import { type Catalog, readCatalog } from "../../recovery/read/catalog.ts";
import {
  type ChosenTimeline,
  chooseTimeline,
  conflictError,
  conflictIn,
} from "../../recovery/read/choose-timeline.ts";
import { isRecordedTerm } from "../../recovery/read/recorded.ts";
import type { Target } from "../../recovery/read/target.ts";
import { badArguments } from "../failures/exit-code.ts";
import type { FlagValues } from "../flags/flag.ts";
import { pointInTime } from "../flags/point-in-time.ts";
import { wantedTimeline } from "../flags/recovery-flags.ts";

export interface ChosenBackup {
  readonly catalog: ChosenTimeline;
  /** Undefined with a target: the replay chooses its backup. */
  readonly path: string | undefined;
  /** The point of the archive to replay to; undefined to restore the backup alone. */
  readonly target: Target | undefined;
  /** What `--to` or `--at` meant when the command began. */
  readonly point: Target;
}

/** Undefined without `--from`. */
export async function chosenBackup(
  values: FlagValues,
  target?: Target,
): Promise<ChosenBackup | undefined> {
  const [location, at] = [values.ownText("from"), values.ownText("at")];
  const wanted = wantedTimeline(values);
  if (location === "") {
    if (at === "") return undefined;
    throw badArguments("--at needs --from with a directory");
  }
  const unixMs = at === "" ? Number.POSITIVE_INFINITY : pointInTime("at", at);
  const point: Target = target ?? (at === "" ? { kind: "latest" } : { kind: "time", unixMs });
  const all = await readCatalog(new NodeDisk(), location);
  return chooseBackup(all, point, { isExact: target !== undefined, timeline: wanted });
}

/** @param isExact whether the archive must reach the point; otherwise the newest state before it will do */
export function chooseBackup(
  all: Catalog,
  point: Target,
  { isExact, timeline }: { readonly isExact: boolean; readonly timeline: string },
): ChosenBackup {
  const catalog = chooseTimeline(all, point, timeline);
  if (isExact) return { catalog, path: undefined, target: point, point };
  const path = backupAt(catalog, point.kind === "time" ? point.unixMs : Number.POSITIVE_INFINITY);
  const later = laterPoint(catalog, path, point);
  const mark = catalog.bases.find((base) => base.path === path)?.contradiction;
  if (later === undefined && mark !== undefined) throw contradictedError(path, mark);
  return { catalog, path: later ? undefined : path, target: later, point };
}

type Base = ChosenTimeline["bases"][number];
type Segment = ChosenTimeline["segments"][number];

/** The newest state that the archive has by a point; undefined if that is the backup. */
function laterPoint(catalog: ChosenTimeline, path: string, point: Target): Target | undefined {
  const base = catalog.bases.find((each) => each.path === path);
  if (point.kind !== "time") {
    const isLater = ({ timeline, lastIndex }: Segment): boolean =>
      timeline === catalog.timeline && lastIndex > (base?.index ?? 0);
    return [...catalog.segments, ...catalog.snapshots].some(isLater) ? point : undefined;
  }
  if (base === undefined) return undefined;
  // The replay refuses such a time, and names the revisions on both sides.
  if (isInGap(catalog, base, point.unixMs)) return point;
  if (base.window.revision <= base.revision) return undefined;
  const { revision, unixMs } = base.window;
  return unixMs >= point.unixMs ? point : { kind: "revision", revision };
}

/** Whether the archive breaks off before a time, although the timeline goes on. */
function isInGap(catalog: ChosenTimeline, { term, window }: Base, unixMs: number): boolean {
  const isOwn = ({ timeline }: Base | Segment): boolean => timeline === catalog.timeline;
  const segments = catalog.segments.filter(isOwn);
  // Without an archive at that time, only the backup can be meant.
  const hadArchive = isRecordedTerm(term) || segments.some((each) => each.unixMs <= unixMs);
  const later = [...segments, ...catalog.bases.filter(isOwn)];
  return (
    hadArchive && window.unixMs < unixMs && later.some(({ revision }) => revision > window.revision)
  );
}

/** The path of the newest backup that was begun by a time. */
export function backupAt(catalog: ChosenTimeline, unixMs: number): string {
  const conflict = conflictIn(catalog);
  if (conflict !== undefined) throw conflictError(catalog, conflict.paths);
  const advice = "name the file to restore, or set --at";
  return newestBackup(catalog.backups, catalog.location, unixMs, advice);
}
