// SPDX-License-Identifier: Apache-2.0

import { counted } from "../../base/counted.ts";
import { type Call, command } from "../../cli/command.ts";
import { UtilGroup } from "../../cli/help/command-groups.ts";
import { inCompatMode } from "../../cli/util/database.ts";
import {
  findingCount,
  findingLines,
  findingsExit,
  findingsJson,
  structuredFormat,
} from "../../cli/util/findings.ts";
import { walLocationFlags, walReading } from "../../cli/util/wal-location.ts";
import { surveyFields, surveyText } from "../../cli/util/wal-verify.ts";
import { checkDirectory, type DirectoryCheck } from "../../offline/index.ts";

export const check = command({
  words: ["check"],
  group: UtilGroup.files,
  summary: "Checks the WAL, snapshots, store and membership of a stopped member",
  description: `Checks the WAL, the snapshots, the store and the membership of a stopped member.

Each is checked on its own and against the others, for members of etcdx and of Go etcd. Nothing is
changed.

Exit codes:

    0   clean
    1   the check failed to run
    2   warnings only
    3   errors`,
  examples: ["check --data-dir /var/lib/etcd"],
  synopsis: "check --data-dir <directory>",
  flags: walLocationFlags,
  run,
});

async function run(call: Call): Promise<number> {
  inCompatMode(call, 0);
  const format = await structuredFormat(call);
  // One pass each for pages, rows and index.
  const { findings, survey, store } = await walReading(
    call,
    { storeTimes: 3, printsRows: false },
    checkDirectory,
  );
  if (format !== undefined) {
    const wal = survey === undefined ? null : surveyFields(survey);
    call.terminal.out(format(findingsJson(findings, { wal, store: storeFields(store) })));
  } else {
    const lines = [
      ...(survey === undefined ? [] : [`${surveyText(survey)}\n`]),
      ...(store === undefined ? [] : [`${storeText(store)}\n`]),
    ];
    call.terminal.out(`${findingLines(findings)}${lines.join("")}${findingCount(findings)}\n`);
  }
  return findingsExit(findings);
}

function storeText({ path, place, keys }: NonNullable<DirectoryCheck["store"]>): string {
  const revision = `revision ${Math.max(keys.lastRevision, keys.compactRevision, 1)}`;
  const rows = counted(keys.rows, "row");
  return `${path}: applied up to entry ${place.consistentIndex}, ${rows} of keys, ${revision}`;
}

function storeFields(store: DirectoryCheck["store"]) {
  if (store === undefined) return null;
  const { path, place, keys } = store;
  return {
    path,
    consistentIndex: place.consistentIndex,
    storageVersion: place.storageVersion,
    rows: keys.rows,
    revision: Math.max(keys.lastRevision, keys.compactRevision, 1),
    compactRevision: keys.compactRevision,
  };
}
