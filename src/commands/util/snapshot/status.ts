// SPDX-License-Identifier: Apache-2.0

import { goJsonString } from "../../../base/go-json.ts";
import { siBytes } from "../../../base/si-bytes.ts";
import { type Call, command } from "../../../cli/command.ts";
import { badArguments, ExitCode } from "../../../cli/failures/exit-code.ts";
import { outputFormat } from "../../../cli/flags/output-format.ts";
import { identityFlag } from "../../../cli/flags/recovery-flags.ts";
import { databaseOptions } from "../../../cli/util/database.ts";
import { reading } from "../../../cli/util/reading.ts";
import { printReport } from "../../../cli/util/report.ts";
import { snapshotStatus } from "../../../offline/index.ts";

export const status = command({
  words: ["snapshot", "status"],
  summary: "Checks a snapshot and shows its hash, revision, keys and size",
  examples: ["snapshot status backup.db -w table"],
  synopsis: "status <filename>",
  args: {
    filename: {
      name: "filename",
      required: true,
      description: "snapshot, or database of a member",
    },
  },
  ownFlags: { identity: identityFlag },
  run,
});

async function run(call: Call): Promise<number> {
  const [path] = call.positional;
  if (path === undefined || call.positional.length > 1) {
    const text = "snapshot status requires exactly one argument";
    throw badArguments(text);
  }
  // One pass each for the pages, the hash, the keys and the SHA-256.
  const passes = [{ path, times: 4 }];
  const found = await reading(call, { passes, isOfEtcd: true, printsRows: false }, (disk) =>
    snapshotStatus(databaseOptions(call, path, disk)),
  );
  const { program, reporter } = call;
  const unverified =
    `${path} has no sha256 at its end, so its values are not verified. It is truncated, ` +
    "or a copy of a member's database; a restore needs --skip-hash-check";
  if (!found.hasChecksum && program.isExact !== true) reporter.reportIncomplete(unverified);
  else if (!found.hasChecksum && program.isStandIn === true) reporter.note(unverified);
  const lacks = reporter.lacks.length > 0 ? `,"incomplete":${JSON.stringify(reporter.lacks)}` : "";
  const { hash, revision, totalKeys, totalSizeBytes, version } = found;
  await printReport(call, outputFormat(call), {
    titles: ["hash", "revision", "total keys", "total size", "version"],
    cells: [
      hash.toString(16),
      String(revision),
      String(totalKeys),
      siBytes(totalSizeBytes),
      version,
    ],
    fields: [
      ["Hash", hash],
      ["Revision", revision],
      ["Keys", totalKeys],
      ["Size", totalSizeBytes],
      ["Version", version],
    ],
    json:
      `{"hash":${hash},"revision":${revision},"totalKey":${totalKeys},` +
      `"totalSize":${totalSizeBytes},"version":${goJsonString(version)}${lacks}}`,
  });
  return ExitCode.success;
}
