// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { type Call, command } from "../../cli/command.ts";
import { ExitCode } from "../../cli/failures/exit-code.ts";
import { int64Flag, textFlag } from "../../cli/flags/flag.ts";
import { outputFormat } from "../../cli/flags/output-format.ts";
import { identityFlag } from "../../cli/flags/recovery-flags.ts";
import { UtilGroup } from "../../cli/help/command-groups.ts";
import { databaseOptions, inCompatMode } from "../../cli/util/database.ts";
import { reading } from "../../cli/util/reading.ts";
import { printReport } from "../../cli/util/report.ts";
import { databaseHashKv, findOwnStore } from "../../offline/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";

export const hashKv = command({
  words: ["hashkv"],
  group: UtilGroup.files,
  summary: "Shows the hash of the key-value history in a database file",
  examples: ["hashkv backup.db"],
  synopsis: "hashkv <filename>",
  args: {
    filename: {
      name: "filename",
      description: "snapshot, or database of a member",
    },
  },
  flags: {
    rev: int64Flag("hash up to this revision, 0 for the latest"),
  },
  ownFlags: {
    "data-dir": textFlag("data directory of a stopped member, in place of a file"),
    identity: identityFlag,
  },
  run,
});

async function run(call: Call): Promise<number> {
  const dataDir = call.values.ownText("data-dir");
  const [path = join(dataDir, "member/snap/db")] = inCompatMode(call, dataDir === "" ? 1 : 0);
  const format = outputFormat(call);
  const revision = call.values.bigint("rev");
  const options = databaseOptions(call, path, new NodeDisk());
  const file = findOwnStore(options) ?? path;
  // After a compaction, a separate pass determines the remaining rows. The sha256 takes another.
  const verifies = call.program.isExact !== true;
  const passes = [{ path: file, times: verifies && file === path ? 3 : 2 }];
  const answer = await reading(call, { passes, isOfEtcd: true, printsRows: false }, (disk) =>
    databaseHashKv({ ...options, disk }, Number(revision), verifies),
  );
  const { hash, compactRevision } = answer;
  // A negative one is printed as given, with all digits.
  const hashRevision = revision < 0n ? String(revision) : answer.hashRevision;
  await printReport(call, format, {
    titles: ["hash", "hash revision", "compact revision"],
    cells: [hash, hashRevision, compactRevision].map(String),
    fields: [
      ["Hash", hash],
      ["Hash revision", hashRevision],
      ["Compact revision", compactRevision],
    ],
    json:
      `{"hash":${hash},"hashRevision":${hashRevision},` + `"compactRevision":${compactRevision}}`,
  });
  return ExitCode.success;
}
