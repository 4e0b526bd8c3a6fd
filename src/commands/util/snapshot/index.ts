// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { UtilGroup } from "../../../cli/help/command-groups.ts";

export const snapshot = command({
  words: ["snapshot"],
  group: UtilGroup.files,
  summary: "Restores and checks snapshots",
  synopsis: "snapshot <subcommand>",
});
