// SPDX-License-Identifier: Apache-2.0

import { command } from "../../cli/command.ts";
import { version as run } from "../../cli/ctl/version.ts";
import { UtilGroup } from "../../cli/help/command-groups.ts";

export const version = command({
  words: ["version"],
  group: UtilGroup.utility,
  summary: "Prints the program and API versions",
  examples: ["version"],
  synopsis: "version",
  run,
});
