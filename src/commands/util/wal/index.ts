// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { UtilGroup } from "../../../cli/help/command-groups.ts";

export const walTools = command({
  words: ["wal"],
  group: UtilGroup.files,
  summary: "Inspects, checks and repairs the WAL of a member",
  synopsis: "wal <subcommand>",
});
