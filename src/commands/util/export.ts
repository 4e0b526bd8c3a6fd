// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../cli/command.ts";
import { badArguments, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag, textFlag } from "../../cli/flags/flag.ts";
import { UtilGroup } from "../../cli/help/command-groups.ts";
import { logRescued, logToConsole } from "../../cli/util/console-log.ts";
import { inCompatMode } from "../../cli/util/database.ts";
import { longWork } from "../../cli/util/long-work.ts";
import type { RestoreNote } from "../../offline/build/restore-build.ts";
import { exportMember, quotaWarning } from "../../offline/export.ts";
import { NodeDisk } from "../../platform/node-disk.ts";

export const exportDirectory = command({
  words: ["export"],
  group: UtilGroup.files,
  summary: "Exports a stopped member to a data directory for Go etcd",
  description: `Exports a stopped member to a data directory for Go etcd.

The new directory keeps the member and cluster IDs, revisions, leases and members. Start Go etcd on
it with the flags of the member. The original directory is not changed. Never run both: they are the
same member.`,
  examples: ["export --data-dir /var/lib/etcdx --to /var/lib/etcd"],
  synopsis: "export --data-dir <directory> --to <directory>",
  flags: {
    "data-dir": textFlag("data directory of the stopped member"),
    "wal-dir": textFlag("WAL directory, if it is outside the data directory"),
    to: textFlag("directory to create; must be empty if it exists"),
    "without-log": boolFlag("export the store alone and start a new WAL, if the WAL is lost"),
    "storage-version": textFlag("oldest etcd version to support: 3.5, 3.6 or 3.7", {
      value: "3.7",
      choices: ["3.5", "3.6", "3.7"],
    }),
    "whole-cluster": boolFlag(
      "confirm that all members are stopped and will be exported; needed to lower the cluster version to 3.5",
    ),
  },
  run,
});

const CALLER = "util/export.ts";

async function run(call: Call): Promise<number> {
  const { values } = call;
  inCompatMode(call, 0);
  const [dataDir, target] = [values.text("data-dir"), values.text("to")];
  for (const [flag, value] of Object.entries({ "data-dir": dataDir, to: target })) {
    if (value === "") throw badArguments(`--${flag} is required`);
  }
  const storageVersion = values.text("storage-version");
  if (storageVersion !== "3.5" && storageVersion !== "3.6" && storageVersion !== "3.7") {
    const text = `cannot export for version ${JSON.stringify(storageVersion)}; use 3.5, 3.6 or 3.7`;
    throw badArguments(text);
  }
  const walDir = values.text("wal-dir");
  const isWithoutLog = values.bool("without-log");
  const isWholeCluster = values.bool("whole-cluster");
  const request = {
    dataDir,
    walDir,
    target,
    storageVersion,
    isWithoutLog,
    isWholeCluster,
  } as const;
  const fields = [
    ["data-dir", dataDir],
    ["to", target],
    ["storage-version", storageVersion],
  ] as const;
  const tell = (logLine: string, sentence: string): void => {
    if (call.program.isExact === true) logToConsole(call, CALLER, logLine, fields);
    else call.terminal.error(`${sentence}\n`);
  };
  tell("exporting data directory", `Exporting ${dataDir}`);
  const note = (about: RestoreNote): void => {
    if (about.kind === "rescued") logRescued(call, CALLER, about.index);
  };
  await longWork(call, { isOfEtcd: false, note }, (outside) =>
    exportMember(new NodeDisk(), request, outside),
  );
  const warning = quotaWarning(new NodeDisk(), target);
  if (warning !== undefined) logToConsole(call, CALLER, warning, [], "warn");
  tell(
    "exported data directory",
    `Exported ${dataDir} to ${target}, for etcd ${storageVersion} or later`,
  );
  return ExitCode.success;
}
