// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../../cli/command.ts";
import { inCompatMode } from "../../../cli/util/database.ts";
import {
  findingCount,
  findingLines,
  findingsExit,
  findingsJson,
  structuredFormat,
} from "../../../cli/util/findings.ts";
import { walLocationFlags, walReading } from "../../../cli/util/wal-location.ts";
import { surveyFields, surveyText } from "../../../cli/util/wal-verify.ts";
import { verifyWal } from "../../../offline/index.ts";

export const walVerify = command({
  words: ["wal", "verify"],
  summary: "Checks every record of a WAL and its .snap files",
  description: `Checks every record of a WAL and its .snap files.

Records are checked against those before them, and .snap files against the WAL. Nothing is changed.

Exit codes:

    0   clean
    1   the check failed to run
    2   warnings only
    3   errors`,
  examples: ["wal verify --data-dir /var/lib/etcd"],
  synopsis: "verify --data-dir <directory>",
  flags: walLocationFlags,
  run,
});

async function run(call: Call): Promise<number> {
  inCompatMode(call, 0);
  const format = await structuredFormat(call);
  const { findings, survey } = await walReading(
    call,
    { storeTimes: 0, printsRows: false },
    verifyWal,
  );
  const text =
    format !== undefined
      ? format(findingsJson(findings, surveyFields(survey)))
      : `${findingLines(findings)}${surveyText(survey)}: ${findingCount(findings)}\n`;
  call.terminal.out(text);
  return findingsExit(findings);
}
