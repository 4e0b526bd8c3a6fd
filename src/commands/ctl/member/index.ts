// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { CtlGroup } from "../../../cli/help/command-groups.ts";

export const member = command({
  words: ["member"],
  group: CtlGroup.maintenance,
  summary: "Manages the members of the cluster",
  synopsis: "member",
});
