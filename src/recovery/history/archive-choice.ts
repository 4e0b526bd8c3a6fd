// SPDX-License-Identifier: Apache-2.0
//
// Which part of a backup directory or bucket a reading command means.

import { resolve } from "node:path";
import { isBucketUrl } from "../../base/bucket-url.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { type Catalog, type ChainBase, readCatalog } from "../read/catalog.ts";
import { type ArchiveSource, chooseTimeline } from "../read/choose-timeline.ts";
import { readIdentities } from "../read/identities.ts";
import type { Target } from "../read/target.ts";

/** Where an archive is, and how to read it. */
export interface ArchiveLocation {
  /** A backup directory or a bucket. */
  readonly location: string;
  /** Empty for the one that the target or the cluster means. */
  readonly timeline: string;
  /** The file with private keys; empty for none. */
  readonly identity: string;
}

/** The files of all timelines, and the keys that decrypt them. A pipe gives those keys only once. */
export interface ListedArchive {
  readonly all: Catalog;
  readonly timeline: string;
  readonly identities: readonly string[];
}

export async function listArchive(flags: ArchiveLocation): Promise<ListedArchive> {
  const identities = readIdentities(flags.identity);
  const disk = new NodeDisk();
  const { location } = flags;
  if (!isBucketUrl(location) && disk.stat(resolve(location))?.isDirectory !== true)
    throw noBackups(location, ": it is not a directory");
  const all = await readCatalog(disk, location);
  return { all, timeline: flags.timeline, identities };
}

/** The same location with the files that it has now. */
export async function listAgain(listed: ListedArchive): Promise<ListedArchive> {
  return { ...listed, all: await readCatalog(new NodeDisk(), listed.all.location) };
}

/** @param flag the flag that has the target, for messages */
export function sourceOf(listed: ListedArchive, target: Target, flag: string): ArchiveSource {
  if (listed.all.backups.length === 0) throw noBackups(listed.all.location, "");
  const catalog = chooseTimeline(listed.all, target, listed.timeline);
  return { catalog, target, identities: listed.identities, flag };
}

function noBackups(location: string, cause: string): OperatingError {
  const text = `${location} has no backups${cause}; set --from to the place that has the backup files, such as DATA_DIR/backups`;
  return new OperatingError(text);
}

/** After a restore, the newest timeline lacks what an operator is usually looking for. */
export function otherTimelines({ catalog: { timeline, unused }, target }: ArchiveSource): string[] {
  if (unused.length === 0 || target.kind !== "latest") return [];
  return [`this reads timeline ${timeline}; --timeline selects another one: ${unused.join("; ")}`];
}

/** Whether, by the names of the files, a backup and its segments include a target. */
export function covers(base: ChainBase, target: Target): boolean {
  return !isAfter(base, target) && !isBefore(base.window, target);
}

type Point = Pick<ChainBase, "revision" | "unixMs">;

export function isAfter({ revision, unixMs }: Point, target: Target): boolean {
  if (target.kind === "latest") return false;
  return target.kind === "time" ? unixMs > target.unixMs : revision > target.revision;
}

export function isBefore({ revision, unixMs }: Point, target: Target): boolean {
  if (target.kind === "latest") return false;
  return target.kind === "time" ? unixMs < target.unixMs : revision < target.revision;
}

/** The last point that the files of a timeline reach; undefined without a backup. */
export function endOfArchive({ bases }: Catalog): Point | undefined {
  return bases.map(({ window }) => window).sort((a, b) => b.revision - a.revision)[0];
}
