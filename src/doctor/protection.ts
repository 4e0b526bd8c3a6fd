// SPDX-License-Identifier: Apache-2.0
//
// The facts about a backup directory or a bucket, for `doctor --from`.

import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { isBucketUrl, withoutCredentials } from "../base/bucket-url.ts";
import { clusterOf, latestMeansOthers } from "../core/archive/index.ts";
import { recorderPaths } from "../member/index.ts";
import { NodeDisk } from "../platform/node-disk.ts";
import { isTruncated } from "../recovery/read/backups.ts";
import { type Catalog, readCatalog } from "../recovery/read/catalog.ts";
import { coverageOf } from "../recovery/read/recorded.ts";
import type { Facts, ProtectionFacts } from "./diagnosis/index.ts";

/** How long the archive gets to reach the cluster's revision: twice the default `--archive-interval`. */
const WAIT_MS = 20_000;
const POLL_MS = 2000;
/** The latest gaps and clusters that are reported. */
const ITEMS_MAX = 10;

/** Whether `--from` names backups, instead of a file of `--bundle`. */
export function isBackupLocation(from: string): boolean {
  return isBucketUrl(from) || (existsSync(from) && statSync(from).isDirectory());
}

/** Adds to the cluster's facts whether the location has its writes. Rejects if that cannot be listed. */
export async function withProtection(location: string, collect: () => Promise<Facts>) {
  const read = () => readCatalog(new NodeDisk(), location);
  // Files that were listed before the cluster was asked cannot be ahead of it.
  const before = await read();
  const facts = await collect();
  const earlierRevision = ownTimeline(before, facts)?.highestRevision ?? 0;
  const isStopped = await isRecorderStopped(location);
  const endMs = performance.now() + (isStopped ? 0 : WAIT_MS);
  let catalog = await read();
  const isBehind = (): boolean =>
    (ownTimeline(catalog, facts)?.end.revision ?? Infinity) < facts.revision;
  while (isBehind() && performance.now() < endMs) catalog = await delay(POLL_MS).then(read);
  const clusters = catalog.timelines.map(({ timeline }) => clusterOf(timeline).toString(16));
  const protection: ProtectionFacts = {
    location: withoutCredentials(location),
    clusterIds: [...new Set(clusters)].slice(-ITEMS_MAX),
    isStopped,
    earlierRevision,
    timeline: ownTimeline(catalog, facts),
  };
  return { ...facts, protection };
}

/** Of the cluster's timelines that have a backup, the one with the newest file. */
function ownTimeline(catalog: Catalog, { clusterId }: Facts): ProtectionFacts["timeline"] {
  const truncated = new Set(catalog.backups.filter(isTruncated).map(({ path }) => path));
  const bases = catalog.bases.filter(({ path }) => !truncated.has(path));
  const coverage = coverageOf({ ...catalog, bases });
  for (const span of catalog.timelines.toSorted((a, b) => b.lastMs - a.lastMs)) {
    const { timeline: id, backupsMs, intervalMs, highestRevision } = span;
    const own = coverage.find(({ timeline }) => timeline === id);
    if (own === undefined || clusterOf(id).toString(16) !== clusterId) continue;
    return {
      id,
      end: { revision: own.end.revision, unixMs: own.end.unixMs },
      highestRevision,
      gaps: own.gaps.slice(-ITEMS_MAX).map((gap) => `${gap.firstRevision}-${gap.lastRevision}`),
      lastBackupMs: backupsMs.at(-1) ?? 0,
      intervalMs,
      isAmbiguous: latestMeansOthers(catalog.timelines, id, catalog.nowMs),
    };
  }
  return undefined;
}

/** The files of an idle cluster cannot show this. It is known only for the default `--backup-dir`. */
async function isRecorderStopped(location: string): Promise<boolean> {
  const { member, wal } = recorderPaths(join(location, ".."));
  if (isBucketUrl(location) || !existsSync(wal)) return false;
  const { findLockHolder } = await import("../platform/file-lock.ts");
  return (await findLockHolder(member)) === undefined;
}
