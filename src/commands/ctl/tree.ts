// SPDX-License-Identifier: Apache-2.0

import { counted } from "../../base/counted.ts";
import { type Call, command } from "../../cli/command.ts";
import { int64Flag } from "../../cli/flags/flag.ts";
import { keyFlags } from "../../cli/flags/key-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { entries, LastEntries } from "../../cli/keys/entries.ts";
import { readPrefix } from "../../cli/keys/listing.ts";

export const tree = command({
  words: ["tree"],
  group: CtlGroup.keyValue,
  isOwn: true,
  summary: "Shows the keys with a prefix as a tree",
  examples: ["tree /registry/configmaps/", "tree --depth 2"],
  synopsis: "tree [options] [prefix]",
  args: {
    prefix: { name: "prefix", description: "prefix of the keys; all keys by default" },
  },
  flags: { ...keyFlags, depth: int64Flag("levels to show, 0 for all") },
  run,
});

const SLASH = 0x2f;

/** Draws all keys below a prefix as nested folders. */
function run(call: Call): Promise<number> {
  const levelsMax = call.values.counter("depth") || Number.POSITIVE_INFINITY;
  return readPrefix(call, async ({ source, records, prefix, range }) => {
    let folders = 0;
    let keys = 0;
    // The indentation of each open folder's entries.
    const margins = [""];
    // If a prefix ends within a name, the enclosing folder is used.
    const top = prefix.lastIndexOf(SLASH) + 1;
    records.tell([top === 0 ? "." : prefix.subarray(0, top), "\n"]);
    const listing = { prefix, range, levelsMax };
    // The beginning of a line depends on later entries, which may be far away, so a first pass
    // determines it.
    const last = records.isText ? await LastEntries.of(source, listing) : undefined;
    for await (const { name, parent, level, isFolder } of entries(source, listing)) {
      const isLast = last?.has(folders + keys) === true;
      const margin = margins[level - 1] ?? "";
      margins[level] = margin + (isLast ? "    " : "│   ");
      if (isFolder) folders++;
      else keys++;
      records.write(
        () => ({ key: name, folder: isFolder || undefined }),
        () => [
          margin,
          isLast ? "└── " : "├── ",
          name.subarray(level === 1 ? top : parent.length),
          "\n",
        ],
      );
    }
    records.tell([`\n${counted(folders, "folder")}, ${counted(keys, "key")}\n`]);
  });
}
