// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../cli/command.ts";
import { forceFlag } from "../../cli/failures/command-reporter.ts";
import { boolFlag, textFlag } from "../../cli/flags/flag.ts";
import { archiveFlags, decodeFlag, selectionFlags } from "../../cli/flags/key-flags.ts";
import { viewFlags } from "../../cli/flags/view-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";

export const history = command({
  words: ["history"],
  group: CtlGroup.keyValue,
  isOwn: true,
  summary: "Shows how a key has changed, or the changes under a prefix",
  description:
    "Shows all available revisions of a key. With --prefix, it lists the changes of all keys with\n" +
    "that prefix, one in each line, with their revisions and times.\n\n" +
    "On a terminal it shows the lines that each revision has changed, also in Kubernetes objects.\n" +
    "With -w simple, or in a pipe, it prints whole values.\n\n" +
    "Compaction removes old revisions, and Kubernetes compacts every five minutes. The last\n" +
    "line shows the oldest available revision. With --from, the command reads an archive instead,\n" +
    "and needs no cluster. Upstream etcd keeps no times, so there a time needs --from.",
  examples: [
    "history /app/config",
    "history /registry/deployments/default/web",
    "history /app/config --from /backups",
    "history --prefix /registry/ --namespace shop --since 30m --until 20m --from /backups",
  ],
  synopsis: "history [options] <key>",
  args: { key: { name: "key", required: true, description: "key, or prefix with --prefix" } },
  flags: {
    decode: decodeFlag,
    ...viewFlags,
    prefix: boolFlag("list the changes of all keys with this prefix"),
    since: textFlag(
      "only changes after this revision or time, such as 4711, 10m or 2027-01-31T23:59",
    ),
    until: textFlag("only changes up to this revision or time"),
    values: boolFlag("with --prefix, also show the values"),
    ...selectionFlags,
    ...archiveFlags,
    force: forceFlag,
  },
  run,
});

async function run(call: Call): Promise<number> {
  return (await import("./history/list-history.ts")).listHistory(call);
}
