// SPDX-License-Identifier: Apache-2.0

import { DowngradeRequest_DowngradeAction as DowngradeAction } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { downgrade, target } from "./downgrade-call.ts";

export const downgradeValidate = command({
  words: ["downgrade", "validate"],
  summary: "Checks whether the cluster can be downgraded",
  examples: ["downgrade validate 3.6"],
  synopsis: "validate <TARGET_VERSION>",
  args: {
    TARGET_VERSION: {
      name: "TARGET_VERSION",
      required: true,
      description: "minor version just below that of the cluster, such as 3.6",
    },
  },
  run,
});

async function run(call: Call): Promise<number> {
  return downgrade(call, DowngradeAction.VALIDATE, "validate", target(call));
}
