// SPDX-License-Identifier: Apache-2.0

import { DowngradeRequest_DowngradeAction as DowngradeAction } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { downgrade, target } from "./downgrade-call.ts";

export const downgradeEnable = command({
  words: ["downgrade", "enable"],
  summary: "Starts a downgrade, so that members can be restarted with the older version",
  examples: ["downgrade enable 3.6"],
  synopsis: "enable <TARGET_VERSION>",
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
  return downgrade(call, DowngradeAction.ENABLE, "enable", target(call));
}
