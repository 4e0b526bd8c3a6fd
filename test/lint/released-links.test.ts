// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { checkLinks } from "./rules-links.ts";
import { repositoryRoot } from "./source-files.ts";

/** Sections of the guides that released programs, units and alerts name. */
const LINKS = [
  "backup.md#scheduled-backups",
  "clusters.md#early-apply",
  "clusters.md#high-availability-and-fault-tolerance",
  "clusters.md#redirect-clients",
  "clusters.md#rolling-restart-and-rolling-upgrade",
  "clusters.md#split-brain",
  "continuous-backup.md#monitor-it",
  "migration.md#the-preflight",
  "observer.md#evidence",
  "observer.md#problems",
  "observer.md#restore-the-cluster-to-a-point-in-time",
  "observer.md#undo-a-deleted-prefix",
  "space.md#check-space-usage",
  "space.md#compact-automatically",
  "space.md#defragmentation",
  "space.md#disk-space",
  "space.md#free-disk-space",
  "space.md#limit-a-prefix",
  "space.md#recover-from-database-space-exceeded",
  "tuning.md#a-small-cluster",
  "tuning.md#memory",
  "tuning.md#rate-limits",
];

test.each(LINKS)("%s still exists", (link) => {
  const path = `docs/${link.split("#")[0]}`;
  const page = { path, text: readFileSync(join(repositoryRoot, path), "utf8") };
  const broken = checkLinks([{ path: "docs/released.md", text: `[link](${link})` }, page]);
  expect(broken).toEqual([]);
});
