// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { CtlGroup } from "../../../cli/help/command-groups.ts";

export const alarm = command({
  words: ["alarm"],
  group: CtlGroup.maintenance,
  summary: "Lists and disarms alarms",
  synopsis: "alarm",
});
