// SPDX-License-Identifier: Apache-2.0

import { command } from "../../cli/command.ts";
import { boolFlag, textFlag } from "../../cli/flags/flag.ts";
import { globalFlags } from "../../cli/flags/global-flags.ts";
import { ownProgram } from "../../cli/own-program.ts";
import { serverFlags } from "./server-flags.ts";

export const backup = command({
  words: ["backup"],
  insteadOfArgument: "for one snapshot, use ctl snapshot save FILE",
  summary: "Backs up a running cluster continuously, as a client",
  description:
    "Saves snapshots of an etcd or etcdx cluster, and records every write in between with a watch, for " +
    "etcdx undo and point-in-time recovery. It does not join the cluster, and writes no keys. With " +
    "authentication, it needs the role root. The same command resumes the backup later.",
  examples: [
    "backup --endpoints 10.0.0.1:2379 --data-dir /var/lib/etcdx-backup --dry-run",
    "backup --endpoints 10.0.0.1:2379 --data-dir /var/lib/etcdx-backup --backup-to s3://my-backups/etcd",
  ],
  synopsis: "backup --data-dir <directory> [options]",
  isBare: true,
  flags: {
    "data-dir": textFlag("directory for the WAL of this command, on a persistent volume"),
    "dry-run": boolFlag("check access, versions and disk space, and show the plan"),
    ...serverFlags,
  },
  run: async (call) => (await import("./run.ts")).runBackup(call),
});

export const backupProgram = ownProgram(
  {
    name: "",
    summary: "",
    groups: [],
    commands: [backup],
    globalFlags,
    optionsProgram: "etcdx ctl",
  },
  "etcdx",
);
