// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { CtlGroup } from "../../../cli/help/command-groups.ts";

export const downgrade = command({
  words: ["downgrade"],
  group: CtlGroup.maintenance,
  summary: "Downgrades the cluster to the previous minor version",
  synopsis: "downgrade <TARGET_VERSION>",
});
