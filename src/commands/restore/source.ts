// SPDX-License-Identifier: Apache-2.0
//
// Which state `etcdx restore` takes, and whether the other members can reach the same.

import { existsSync } from "node:fs";
import { isBucketUrl } from "../../base/bucket-url.ts";
import { badArguments } from "../../cli/failures/exit-code.ts";
import type { FlagValues } from "../../cli/flags/flag.ts";
import { recoveryTarget } from "../../cli/flags/recovery-flags.ts";
import { type ChosenBackup, chooseBackup } from "../../cli/util/chosen-backup.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { readCatalog } from "../../recovery/read/catalog.ts";
import type { ServerConfig } from "../../server/config/index.ts";
import { loadEnvironment } from "./member-config.ts";

export interface Source {
  /** The file, or the location of the archive. */
  readonly snapshot: string;
  /** Undefined for a named file. */
  readonly backup: ChosenBackup | undefined;
  /** Whether each member reads a directory of its own, and so may reach another state. */
  readonly isOwn: boolean;
  readonly doubts: readonly string[];
}

export async function chooseSource(
  values: FlagValues,
  positional: readonly string[],
  { backups }: ServerConfig,
): Promise<Source> {
  const [file, other] = positional;
  const location = file ?? (values.text("from") || backups?.bucket || backups?.directory);
  if (other !== undefined) throw badArguments("restore takes at most one snapshot");
  if (location === undefined)
    throw badArguments("the configuration has no backup-dir: name a snapshot, or set --from");
  if (isBucketUrl(location)) loadEnvironment(values, process.env);
  if (file !== undefined) {
    const flag = ["to", "from", "timeline"].find((name) => values.changed(name));
    if (flag !== undefined) throw badArguments(`set either a snapshot or --${flag}`);
    if (!isBucketUrl(file) && !existsSync(file)) throw badArguments(`${file} does not exist`);
    return { snapshot: file, backup: undefined, isOwn: false, doubts: [] };
  }
  const point = recoveryTarget(values.text("to"));
  const all = await readCatalog(new NodeDisk(), location);
  // Without an archive, a time means the last backup before it.
  const isExact = point.kind === "revision" || (point.kind === "time" && all.segments.length > 0);
  const backup = chooseBackup(all, point, { isExact, timeline: values.text("timeline") });
  const isDefault = !values.changed("from");
  const isOwn = isDefault && !isBucketUrl(location);
  const mayLag = isDefault && !isOwn && point.kind === "latest";
  const doubts = mayLag ? await laterWrites(backup, backups?.directory ?? "") : [];
  return { snapshot: backup.path ?? backup.catalog.location, backup, isOwn, doubts };
}

/** A bucket lacks what could not be uploaded before the members stopped. */
async function laterWrites({ catalog }: ChosenBackup, directory: string): Promise<string[]> {
  if (!existsSync(directory)) return [];
  // A local volume that cannot be read must not prevent a restore from the bucket.
  const local = await readCatalog(new NodeDisk(), directory).catch(() => undefined);
  const reached = catalog.timelines.find(({ timeline }) => timeline === catalog.timeline);
  const later = local?.timelines.findLast(({ timeline, highestRevision }) =>
    timeline === catalog.timeline
      ? highestRevision > (reached?.highestRevision ?? 0)
      : highestRevision > catalog.highestRevision,
  );
  if (later === undefined) return [];
  return [
    `${directory} reaches revision ${later.highestRevision}, but the bucket only ${reached?.highestRevision ?? 0}: ` +
      `add --from ${directory} on each member, or to give up those writes, --from ${catalog.location}`,
  ];
}
