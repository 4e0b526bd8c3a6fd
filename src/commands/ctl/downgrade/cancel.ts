// SPDX-License-Identifier: Apache-2.0

import { DowngradeRequest_DowngradeAction as DowngradeAction } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { downgrade } from "./downgrade-call.ts";

export const downgradeCancel = command({
  words: ["downgrade", "cancel"],
  summary: "Cancels a downgrade in progress",
  examples: ["downgrade cancel"],
  synopsis: "cancel",
  run,
});

/** Further words are ignored, as by etcdctl. */
async function run(call: Call): Promise<number> {
  return downgrade(call, DowngradeAction.CANCEL, "cancel", "");
}
