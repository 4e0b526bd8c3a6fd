// SPDX-License-Identifier: Apache-2.0

import { resolve } from "node:path";
import { isBucketUrl } from "../../../base/bucket-url.ts";
import { type Call, command } from "../../../cli/command.ts";
import { badArguments, ExitCode } from "../../../cli/failures/exit-code.ts";
import { boolFlag, durationFlag, int64Flag, textFlag } from "../../../cli/flags/flag.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";
import { deleteObjects } from "../../../recovery/read/bucket-listing.ts";
import { readCatalog } from "../../../recovery/read/catalog.ts";
import { filesBeforeNewest, filesToPrune } from "../../../recovery/read/prune-timeline.ts";

export const prune = command({
  words: ["snapshot", "prune"],
  isOwn: true,
  summary: "Deletes the backups and segments of a timeline that has stopped",
  description: `Deletes the files of one timeline from a backup directory or bucket.

It refuses unless another timeline has a later backup, and the retention period has passed since the
timeline's last file. That period is at least two backup intervals, so that a running cluster is safe.

With --keep, it deletes only the files before the timeline's newest backups, and does so at any time.`,
  examples: ["snapshot prune s3://my-backups/etcd --timeline cdf818194e3a8c32.1.9f3a01bc"],
  synopsis: "prune <directory> --timeline <ID>",
  args: {
    directory: { name: "directory", required: true, description: "a --backup-dir or --backup-to" },
  },
  flags: {
    timeline: textFlag("the timeline to delete; snapshot list -w table shows them"),
    retention: durationFlag(
      "retention period; by default 48h, or the time that the timeline's backups cover if longer",
      0n,
    ),
    keep: int64Flag("keep this many of the timeline's newest backups, and the archive after them"),
    "dry-run": boolFlag("print the files instead of deleting them"),
  },
  run,
});

async function run({ positional, values, terminal }: Call): Promise<number> {
  const [location] = positional;
  const timeline = values.text("timeline");
  if (location === undefined || positional.length > 1 || timeline === "")
    throw badArguments("snapshot prune requires exactly one argument, and --timeline");
  const keep = values.changed("keep") ? Number(values.bigint("keep")) : undefined;
  if (keep !== undefined && (keep < 1 || values.changed("retention")))
    throw badArguments("--keep must be at least 1, and cannot be combined with --retention");
  const disk = new NodeDisk();
  const catalog = await readCatalog(disk, location);
  const retentionMs = values.changed("retention") ? values.counter("retention") / 1e6 : undefined;
  const paths =
    keep === undefined
      ? filesToPrune(catalog, timeline, retentionMs)
      : filesBeforeNewest(catalog, timeline, keep);
  if (values.bool("dry-run")) {
    terminal.out(paths.map((path) => `${path}\n`).join(""));
    return ExitCode.success;
  }
  if (isBucketUrl(location)) await deleteObjects(paths);
  else for (const path of paths) disk.removeTree(resolve(path));
  terminal.out(`Deleted ${paths.length} files of timeline ${timeline}\n`);
  return ExitCode.success;
}
