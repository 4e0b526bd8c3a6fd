// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { UtilGroup } from "../../../cli/help/command-groups.ts";

export const auditTools = command({
  words: ["audit"],
  isOwn: true,
  group: UtilGroup.files,
  summary: "Searches the audit logs of members",
  synopsis: "audit <subcommand>",
});
