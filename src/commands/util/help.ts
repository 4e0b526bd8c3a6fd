// SPDX-License-Identifier: Apache-2.0

import { command } from "../../cli/command.ts";
import { help as run } from "../../cli/ctl/help.ts";
import { UtilGroup } from "../../cli/help/command-groups.ts";

export const help = command({
  words: ["help"],
  group: UtilGroup.utility,
  summary: "Shows help for a command",
  examples: ["help snapshot restore"],
  synopsis: "help [command]",
  args: {
    command: { name: "command", description: "command to show help for" },
  },
  run,
});
