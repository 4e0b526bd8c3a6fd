// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { CtlGroup } from "../../../cli/help/command-groups.ts";

export const snapshot = command({
  words: ["snapshot"],
  group: CtlGroup.maintenance,
  summary: "Saves snapshots of a member",
  examples: [
    "snapshot save backup.db",
    "snapshot save --endpoints=10.0.0.1:2379 --user=root backup.db",
  ],
  synopsis: "snapshot <subcommand>",
});
