// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../../cli/command.ts";
import { UsageFailure } from "../../../cli/failures/usage-failure.ts";
import { boolFlag, int64Flag } from "../../../cli/flags/flag.ts";
import { inCompatMode } from "../../../cli/util/database.ts";
import { eachRow } from "../../../offline/index.ts";
import { decodedRow, plainRow } from "./bucket-texts.ts";
import { printLines } from "./buckets.ts";

export const dbIterateBucket = command({
  words: ["db", "iterate-bucket"],
  summary: "Lists the keys and values of a bucket in reverse order",
  examples: ["db iterate-bucket backup.db members --decode"],
  synopsis: "iterate-bucket <data dir or db file> <bucket>",
  args: {
    path: { name: "path", required: true, description: "database file or data directory" },
    bucket: { name: "bucket", required: true, description: "name of the bucket" },
  },
  flags: {
    limit: int64Flag("maximum number of pairs to show, 0 for all"),
    decode: boolFlag("decode the keys and values of known buckets"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const [path = "", bucket = ""] = inCompatMode(call, 2);
  const limit = call.values.bigint("limit");
  if (limit < 0n) throw new UsageFailure("--limit must not be negative");
  const text = call.values.bool("decode") ? decodedRow(bucket) : plainRow;
  return printLines(call, path, (file, print) =>
    eachRow(file, bucket, Number(limit), (key, value) => print(text(key, value))),
  );
}
