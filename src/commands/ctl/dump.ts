// SPDX-License-Identifier: Apache-2.0

import { counted } from "../../base/counted.ts";
import { prefixRange } from "../../base/key-range.ts";
import { leaseHex } from "../../base/lease-hex.ts";
import { type Call, command } from "../../cli/command.ts";
import { openSession } from "../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { keyFlags } from "../../cli/flags/key-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { onePrefix } from "../../cli/keys/listing.ts";
import { unlessStored, wantedKeys, withKeys } from "../../cli/keys/open-keys.ts";
import { Records } from "../../cli/keys/records.ts";

export const dump = command({
  words: ["dump"],
  group: CtlGroup.keyValue,
  isOwn: true,
  summary: "Exports keys and values as JSON lines",
  description:
    "Exports keys and values as JSON lines.\n\n" +
    "Each line has a key and its value; binary data is in `key_base64` and `value_base64`.\n" +
    "All keys are read at the same revision. `load` imports the lines.",
  examples: [
    "dump /app/ > app.jsonl",
    "dump /app/ --from /backups --at 2027-01-31T23:59",
    "dump --snapshot backup.db | {program} load --endpoints=10.0.0.2:2379",
  ],
  synopsis: "dump [options] [prefix]",
  args: {
    prefix: { name: "prefix", description: "prefix of the keys; all keys by default" },
  },
  flags: keyFlags,
  run,
});

/**
 * Writes the keys of one revision as lines of JSON for `load`. Unchanged keys give identical lines
 * in each run.
 */
async function run(call: Call): Promise<number> {
  const { values, terminal } = call;
  const range = prefixRange(onePrefix(call));
  const session = await openSession(call, unlessStored(call.values));
  if (session.format !== "simple" && session.format !== "json") {
    throw new CommandFailure(
      ExitCode.badFeature,
      "dump only writes JSON lines; omit --write-out, or set it to json",
    );
  }
  const records = await Records.open(call, "json");
  const wanted = wantedKeys(values, range);
  let count = 0;
  const revision = await withKeys(call, session, wanted, async (source) => {
    for await (const kvs of source.pieces(range)) {
      count += kvs.length;
      for (const { key, value, lease } of kvs) {
        records.write(
          () => ({ key, value, lease: lease === 0n ? undefined : leaseHex(lease) }),
          () => [],
        );
      }
      records.flush();
    }
    return source.revision;
  });
  terminal.error(`${counted(count, "key")} dumped at revision ${revision}\n`);
  return ExitCode.success;
}
