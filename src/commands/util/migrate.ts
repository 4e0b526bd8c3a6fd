// SPDX-License-Identifier: Apache-2.0

import { nanosecondsToMs } from "../../base/go-duration.ts";
import { parseGoInt64 } from "../../base/go-number.ts";
import { type Call, command } from "../../cli/command.ts";
import { badArguments, type CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag, textFlag } from "../../cli/flags/flag.ts";
import { UtilGroup } from "../../cli/help/command-groups.ts";
import { type ConsoleFields, type ConsoleLevel, logToConsole } from "../../cli/util/console-log.ts";
import { requireFlags } from "../../cli/util/required-flags.ts";
import {
  fullText,
  isBelow,
  type MigrateNote,
  migrateMember,
  OLDEST,
  type StorageVersion,
  shortText,
} from "../../offline/migrate.ts";
import { NodeDisk } from "../../platform/node-disk.ts";

export const migrate = command({
  words: ["migrate"],
  group: UtilGroup.files,
  summary: "Migrates the data of a stopped member to another etcd version",
  examples: ["migrate --data-dir /var/lib/etcd --target-version 3.6"],
  synopsis: "migrate",
  flags: {
    "data-dir": textFlag("data directory of the stopped member (required)"),
    "target-version": textFlag("target etcd version, such as 3.6; at least 3.5 (required)"),
    force: boolFlag("set the version even if the checks fail, at your own risk"),
  },
  run,
});

const COMMAND_CALLER = "etcdutl/migrate_command.go";

const SCHEMA_CALLER = "schema/migration.go";

async function run(call: Call): Promise<number> {
  const { values } = call;
  requireFlags(call, "data-dir", "target-version");
  const target = targetVersion(values.text("target-version"));
  const request = {
    dataDir: values.text("data-dir"),
    lockWaitMs: nanosecondsToMs(values.bigint("timeout")),
    target,
    isForced: values.bool("force"),
  };
  const tell = (note: MigrateNote): void => {
    const { caller, message, fields, level } = line(note);
    logToConsole(call, caller, message, fields, level);
  };
  await migrateMember(new NodeDisk(), request, tell);
  return ExitCode.success;
}

function misused(text: string): CommandFailure {
  return badArguments(text);
}

function targetVersion(text: string): StorageVersion {
  const parts = text.split(".");
  if (parts.length !== 2) {
    throw misused(`wrong target version format, expected "X.Y", got ${JSON.stringify(text)}`);
  }
  const [major = "", minor = ""] = parts;
  const target = { major: number(major, text), minor: number(minor, text) };
  if (!isBelow(target, OLDEST)) return target;
  const least = JSON.stringify(shortText(OLDEST));
  throw misused(
    `target version ${JSON.stringify(shortText(target))} not supported. Minimal ${least}`,
  );
}

/** One part of a version. A sign would begin a pre-release, which targets do not have. */
function number(part: string, text: string): number {
  const sign = text.search(/[-+]/);
  if (sign >= 0) {
    const before = text.slice(0, sign);
    throw misused(`failed to parse target version: ${before} is not in dotted-tri format`);
  }
  const parsed = parseGoInt64(part, 10);
  if (parsed.ok) return Number(parsed.value);
  throw misused(`failed to parse target version: ${parsed.error}`);
}

interface Line {
  readonly caller: string;
  readonly message: string;
  readonly fields?: ConsoleFields;
  readonly level?: ConsoleLevel;
}

/** etcdutl's log line for it. */
function line(note: MigrateNote): Line {
  switch (note.kind) {
    case "up-to-date":
      return {
        caller: `${COMMAND_CALLER}:138`,
        message: "storage version up-to-date",
        fields: [["storage-version", shortText(note.version)]],
      };
    case "undetected":
      return {
        caller: `${COMMAND_CALLER}:134`,
        message:
          "failed to detect storage version. " +
          "Please make sure you are using data dir from etcd v3.5 and older",
        level: "error",
      };
    case "unreadable-log":
      return {
        caller: `${COMMAND_CALLER}:143`,
        message: "Failed to finalize config",
        fields: [["error", note.problem]],
        level: "error",
      };
    case "other-major":
      return {
        caller: `${SCHEMA_CALLER}:33`,
        message: "Changing major storage version is not supported",
        fields: [
          ["storage-version", fullText(note.from)],
          ["target-storage-version", fullText(note.to)],
        ],
        level: "error",
      };
    case "updated":
      return {
        caller: `${SCHEMA_CALLER}:65`,
        message: "updated storage version",
        fields: [["new-storage-version", fullText(note.version)]],
      };
    case "forcing":
      return {
        caller: `${COMMAND_CALLER}:152`,
        message: "normal migrate failed, trying with force",
        fields: [["error", note.problem]],
      };
    case "forced":
      return forcedLine(note.version);
  }
}

function forcedLine(version: StorageVersion | undefined): Line {
  if (version === undefined) {
    const message = "forcefully cleared storage version";
    return { caller: `${COMMAND_CALLER}:165`, message, level: "warn" };
  }
  return {
    caller: `${COMMAND_CALLER}:168`,
    message: "forcefully set storage version",
    fields: [["storage-version", shortText(version)]],
    level: "warn",
  };
}
