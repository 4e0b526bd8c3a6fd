// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../../cli/command.ts";
import { boolFlag } from "../../../cli/flags/flag.ts";
import { inCompatMode } from "../../../cli/util/database.ts";
import {
  FindingsExit,
  findingCount,
  findingLines,
  findingsJson,
  structuredFormat,
} from "../../../cli/util/findings.ts";
import { walLocationFlags, walReading } from "../../../cli/util/wal-location.ts";
import { repairWal, type WalRepairOutcome } from "../../../offline/index.ts";

export const walRepair = command({
  words: ["wal", "repair"],
  summary: "Repairs a WAL whose last record was left incomplete by a crash",
  description: `Repairs a WAL whose last record was left incomplete by a crash.

The WAL is truncated before that record, and the original file is saved as .broken. Without --apply,
the command only shows what would be changed. It refuses to repair any other corruption.

Exit codes:

    0   repaired, or nothing to repair
    1   the check failed to run
    2   repair needed: run again with --apply
    3   repair refused`,
  examples: ["wal repair --data-dir /var/lib/etcd --apply"],
  synopsis: "repair --data-dir <directory>",
  flags: {
    ...walLocationFlags,
    apply: boolFlag("repair the WAL, instead of only showing what would be changed"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  inCompatMode(call, 0);
  const format = await structuredFormat(call);
  const outcome = await walReading(call, { storeTimes: 0, printsRows: false }, (place) =>
    repairWal(place, call.values.bool("apply")),
  );
  const { terminal } = call;
  if (format !== undefined) terminal.out(format(outcomeJson(outcome)));
  else if (outcome.kind !== "refused") terminal.out(outcomeText(outcome));
  else {
    terminal.out(findingLines(outcome.findings));
    const counts = findingCount(outcome.findings);
    terminal.error(`Error: cannot repair: ${counts}; nothing was changed\n`);
  }
  return exitCode(outcome);
}

/** The state of the log at the end of the command. */
function exitCode(outcome: WalRepairOutcome): number {
  switch (outcome.kind) {
    case "clean":
      return FindingsExit.clean;
    case "torn":
      return outcome.isDone ? FindingsExit.clean : FindingsExit.warnings;
    case "refused":
      return FindingsExit.errors;
  }
}

function outcomeText(outcome: Exclude<WalRepairOutcome, { readonly kind: "refused" }>): string {
  if (outcome.kind === "clean") return "nothing to repair\n";
  const { torn, backup, isDone } = outcome;
  const at = `${torn.file} at offset ${torn.offset} (record ${torn.record})`;
  if (isDone) {
    return (
      `${at}: truncated ${torn.bytes} bytes: ${torn.problem}\n` +
      `original file saved as ${backup}\n`
    );
  }
  return (
    `${at}: would truncate ${torn.bytes} bytes: ${torn.problem}\n` +
    `original file would be saved as ${backup}\n` +
    "nothing was changed; run again with --apply to repair\n"
  );
}

function outcomeJson(outcome: WalRepairOutcome): string {
  if (outcome.kind === "clean") return '{"repair":"none"}\n';
  if (outcome.kind === "refused") return findingsJson(outcome.findings, { repair: "refused" });
  const { torn, backup, isDone } = outcome;
  return `${JSON.stringify({ repair: isDone ? "done" : "possible", ...torn, backup })}\n`;
}
