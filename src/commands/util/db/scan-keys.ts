// SPDX-License-Identifier: Apache-2.0

import { parseGoInt64 } from "../../../base/go-number.ts";
import { type Call, command } from "../../../cli/command.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { inCompatMode } from "../../../cli/util/database.ts";
import { scanRows } from "../../../offline/index.ts";
import { decodedRow } from "./bucket-texts.ts";
import { printLines } from "./buckets.ts";

export const dbScanKeys = command({
  words: ["db", "scan-keys"],
  summary: "Lists the revisions on all pages, including deleted ones",
  examples: ["db scan-keys backup.db 1"],
  synopsis: "scan-keys <data dir or db file> <start revision>",
  args: {
    path: { name: "path", required: true, description: "database file or data directory" },
    revision: {
      name: "revision",
      required: true,
      description: "revision to start from, 0 for all",
    },
  },
  run,
});

async function run(call: Call): Promise<number> {
  const [path = "", start = ""] = inCompatMode(call, 2);
  const parsed = parseGoInt64(start, 10);
  if (!parsed.ok) throw new CommandFailure(ExitCode.error, parsed.error);
  const text = decodedRow("key");
  return printLines(call, path, (file, print) =>
    scanRows(file, Number(parsed.value), ({ page, index, count }, key, value) =>
      print(`pageID=${page}, index=${index}/${count - 1}, ${text(key, value)}`),
    ),
  );
}
