// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { CtlGroup } from "../../../cli/help/command-groups.ts";

export const context = command({
  words: ["context"],
  group: CtlGroup.utility,
  isOwn: true,
  summary: "Saves the connections to clusters under names",
  description:
    "Saves the connections to clusters under names.\n\n" +
    "A command uses the context of --context NAME, or else the current one. Flags or ETCDCTL_\n" +
    "variables that describe a connection, such as --endpoints, replace the current context.",
  synopsis: "context",
});
