// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../../cli/command.ts";
import { listAlarms, printAlarms } from "./alarm-call.ts";

export const alarmList = command({
  words: ["alarm", "list"],
  summary: "Lists the active alarms",
  examples: ["alarm list"],
  synopsis: "list",
  run,
});

async function run(call: Call): Promise<number> {
  return printAlarms(call, "alarm list command accepts no arguments", listAlarms);
}
