// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { CtlGroup } from "../../../cli/help/command-groups.ts";

export const lease = command({
  words: ["lease"],
  group: CtlGroup.keyValue,
  summary: "Manages leases",
  synopsis: "lease",
});
