// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { CtlGroup } from "../../../cli/help/command-groups.ts";

export const role = command({
  words: ["role"],
  group: CtlGroup.authentication,
  summary: "Manages roles",
  synopsis: "role <subcommand>",
});
