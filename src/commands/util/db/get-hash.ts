// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../../cli/command.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { inCompatMode } from "../../../cli/util/database.ts";
import { wholeHash } from "../../../offline/index.ts";
import { withBuckets } from "./buckets.ts";

export const dbGetHash = command({
  words: ["db", "get-hash"],
  summary: "Shows the hash of all buckets of a database",
  examples: ["db get-hash backup.db"],
  synopsis: "get-hash <data dir or db file>",
  args: {
    path: { name: "path", required: true, description: "database file or data directory" },
  },
  run,
});

async function run(call: Call): Promise<number> {
  const [path = ""] = inCompatMode(call, 1);
  const [name, hash] = await withBuckets(call, path, false, async (file) => [
    file.path,
    await wholeHash(file),
  ]);
  call.terminal.out(`db path: ${name}\nHash: ${hash}\n`);
  return ExitCode.success;
}
