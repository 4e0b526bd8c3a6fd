// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../cli/command.ts";
import { keyFlags } from "../../cli/flags/key-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { entries } from "../../cli/keys/entries.ts";
import { readPrefix } from "../../cli/keys/listing.ts";

export const ls = command({
  words: ["ls"],
  group: CtlGroup.keyValue,
  isOwn: true,
  summary: "Lists keys one level below a prefix",
  description:
    "Lists keys one level below a prefix.\n\n" +
    "Keys with a further slash are shown as a folder, whose name ends with the slash.",
  examples: [
    "ls /registry/",
    "ls /registry/ --snapshot backup.db",
    "ls /registry/ --from /backups --at 1h",
  ],
  synopsis: "ls [options] [prefix]",
  args: {
    prefix: { name: "prefix", description: "prefix of the keys; all keys by default" },
  },
  flags: keyFlags,
  run,
});

/** One level of the keys below a prefix. */
function run(call: Call): Promise<number> {
  return readPrefix(call, async ({ source, records, prefix, range }) => {
    for await (const { name, isFolder } of entries(source, { prefix, range, levelsMax: 1 })) {
      records.write(
        () => ({ key: name, folder: isFolder || undefined }),
        () => [name, "\n"],
      );
    }
  });
}
