// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../../cli/command.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { inCompatMode } from "../../../cli/util/database.ts";
import { listBuckets } from "../../../offline/index.ts";
import { withBuckets } from "./buckets.ts";

export const dbListBucket = command({
  words: ["db", "list-bucket"],
  summary: "Lists the buckets of a database",
  examples: ["db list-bucket /var/lib/etcd"],
  synopsis: "list-bucket <data dir or db file>",
  args: {
    path: { name: "path", required: true, description: "database file or data directory" },
  },
  run,
});

async function run(call: Call): Promise<number> {
  const [path = ""] = inCompatMode(call, 1);
  const names = await withBuckets(call, path, false, listBuckets);
  call.terminal.out(names.map((name) => `${name}\n`).join(""));
  return ExitCode.success;
}
