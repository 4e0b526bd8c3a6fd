// SPDX-License-Identifier: Apache-2.0

import { command } from "../../../cli/command.ts";
import { CtlGroup } from "../../../cli/help/command-groups.ts";

export const auth = command({
  words: ["auth"],
  group: CtlGroup.authentication,
  summary: "Enables, disables and checks authentication",
  synopsis: "auth <enable or disable>",
});
