// SPDX-License-Identifier: Apache-2.0

import { command } from "../../cli/command.ts";
import { forceFlag } from "../../cli/failures/command-reporter.ts";
import { boolFlag, textFlag } from "../../cli/flags/flag.ts";
import { identityFlag } from "../../cli/flags/recovery-flags.ts";

export const restore = command({
  words: ["restore"],
  summary: "Replaces a stopped member's data with a backup",
  description:
    "Replaces a stopped member's data with a state from its backups, or with a snapshot. The name, the members, " +
    "the directories and the backups come from the member's configuration. The command shows its plan and asks. " +
    "It keeps the old data in the data directory.\n\n" +
    "Stop all members, run this on each, and start them. Without a configuration file, use util snapshot restore. " +
    "To revert only some keys, without downtime, use undo.",
  examples: [
    "restore --config-file /etc/etcdx.yml",
    "restore --config-file /etc/etcdx.yml --to 2027-01-31T23:59 --identity backup.key",
    "restore --config-file /etc/etcdx.yml backup.db --yes",
  ],
  synopsis: "restore --config-file <file> [snapshot] [options]",
  isBare: true,
  args: { snapshot: { name: "snapshot", description: "a file to restore instead of the backups" } },
  flags: {
    "config-file": textFlag("configuration file of the member"),
    to: textFlag("the state to restore: a revision, a time such as 2027-01-31T23:59, or latest", {
      value: "latest",
    }),
    from: textFlag("backup directory or s3:// URL; by default backup-to, or else backup-dir"),
    timeline: textFlag("the timeline to use if there are several; util snapshot list shows them"),
    identity: identityFlag,
    "environment-file": textFlag(
      "file with the bucket's variables; for /etc/etcdx.yml, /etc/etcdx/environment by default",
    ),
    yes: boolFlag("do not ask; needed without a terminal"),
    force: forceFlag,
  },
  run: async (call) => (await import("./run.ts")).runRestore(call),
});

export const restoreProgram = {
  name: "etcdx",
  summary: "",
  groups: [],
  commands: [restore],
  globalFlags: {},
};
