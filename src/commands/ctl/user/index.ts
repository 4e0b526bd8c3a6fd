// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { CtlGroup } from "../../../cli/help/command-groups.ts";

export const user = command({
  words: ["user"],
  group: CtlGroup.authentication,
  summary: "Manages users",
  synopsis: "user <subcommand>",
});
