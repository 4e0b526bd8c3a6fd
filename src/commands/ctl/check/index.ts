// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { CtlGroup } from "../../../cli/help/command-groups.ts";

export const check = command({
  words: ["check"],
  group: CtlGroup.utility,
  summary: "Tests the performance and memory usage of the cluster",
  synopsis: "check",
});
