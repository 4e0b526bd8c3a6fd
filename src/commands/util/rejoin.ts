// SPDX-License-Identifier: Apache-2.0

import { OperatingError } from "../../base/operating-error.ts";
import { type Call, command } from "../../cli/command.ts";
import { ExitCode } from "../../cli/failures/exit-code.ts";
import { textFlag } from "../../cli/flags/flag.ts";
import { UtilGroup } from "../../cli/help/command-groups.ts";
import { requireFlags } from "../../cli/util/required-flags.ts";
import { dataPaths, markDiscarded, readMemberFiles } from "../../member/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";

export const rejoin = command({
  words: ["rejoin"],
  isOwn: true,
  group: UtilGroup.files,
  summary: "Lets a member whose data differs from its cluster's replace that data",
  description: `Lets a member whose data differs from its cluster's replace that data.

Such a member serves no keys, and keeps its data, which may be the only right copy. After this command,
it joins under a new ID as soon as the others are a quorum, and gets their data. Its own data moves to
member/previous. The member may be running; it then exits once, so its supervisor must restart it.`,
  examples: ["rejoin --data-dir /var/lib/etcd"],
  synopsis: "rejoin --data-dir <directory>",
  flags: { "data-dir": textFlag("data directory of the member (required)") },
  run,
});

async function run(call: Call): Promise<number> {
  requireFlags(call, "data-dir");
  const [disk, paths] = [new NodeDisk(), dataPaths(call.values.text("data-dir"), undefined)];
  if (disk.stat(paths.member) === undefined)
    throw new OperatingError(
      `${paths.data} is no data directory: it lacks the subdirectory member`,
    );
  const { corruption, diverged } = readMemberFiles(disk, paths);
  if (corruption?.kind !== "contradicted" && diverged === undefined) {
    throw new OperatingError(
      `no majority has contradicted the data in ${paths.data}, so nothing was changed; run this command on ` +
        "the member whose log names it, or compare the members with etcdx ctl endpoint hashkv --cluster",
    );
  }
  markDiscarded(disk, paths);
  call.terminal.out(
    `The member will replace its data once the others are a quorum. Its old data will be in ${paths.member}/previous.\n` +
      "Start the member if it is stopped. It needs --rejoin, which is the default of etcdx server.\n",
  );
  return ExitCode.success;
}
