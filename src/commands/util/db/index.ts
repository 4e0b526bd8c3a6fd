// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { UtilGroup } from "../../../cli/help/command-groups.ts";

export const db = command({
  words: ["db"],
  group: UtilGroup.files,
  summary: "Inspects database files",
  synopsis: "db <subcommand>",
});
