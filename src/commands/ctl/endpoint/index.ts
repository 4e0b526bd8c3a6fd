// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { boolFlag } from "../../../cli/flags/flag.ts";
import { CtlGroup } from "../../../cli/help/command-groups.ts";

export const endpoint = command({
  words: ["endpoint"],
  group: CtlGroup.maintenance,
  summary: "Shows status, health and hashes of single members",
  synopsis: "endpoint",
  persistentFlags: {
    cluster: boolFlag("use all members of the cluster as endpoints"),
  },
});
