// SPDX-License-Identifier: Apache-2.0
//
// Which part of a backup directory or bucket a reading command means.

import { resolve } from "node:path";
import { isBucketUrl } from "../../base/bucket-url.ts";
import { OperatingError } from "../../base/operating-error.ts";
import type { Call } from "../../cli/command.ts";
import type { ArchiveFlags } from "../../cli/flags/recovery-flags.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { type Catalog, type ChainBase, readCatalog } from "../read/catalog.ts";
import { type ArchiveSource, chooseTimeline } from "../read/choose-timeline.ts";
import { readIdentities } from "../read/identities.ts";
import type { Target } from "../read/target.ts";
import { withArchive } from "./archive.ts";
import type { KeySource } from "./key-source.ts";

/** The files of all timelines, and the keys that decrypt them. A pipe gives those keys only once. */
export interface ListedArchive {
  readonly all: Catalog;
  readonly timeline: string;
  readonly identities: readonly string[];
}

export async function listArchive(flags: ArchiveFlags): Promise<ListedArchive> {
  const identities = readIdentities(flags.identity);
  const disk = new NodeDisk();
  const { location } = flags;
  if (!isBucketUrl(location) && disk.stat(resolve(location))?.isDirectory !== true)
    throw noBackups(location, ": it is not a directory");
  const all = await readCatalog(disk, location);
  return { all, timeline: flags.timeline, identities };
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

/** Runs work on the archived keys of a revision or a time. */
export function withArchivedKeys<T>(
  call: Call,
  source: ArchiveSource,
  work: (keys: KeySource) => Promise<T>,
): Promise<T> {
  return withArchive(call, async (archive) => {
    const { warnings } = await archive.open(source);
    for (const text of [...warnings, ...otherTimelines(source)])
      call.terminal.error(`Warning: ${text}\n`);
    return work(archive);
  });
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
