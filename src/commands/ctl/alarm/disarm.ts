// SPDX-License-Identifier: Apache-2.0

import {
  AlarmRequest_AlarmAction as AlarmAction,
  type AlarmMember,
  AlarmResponse,
  MaintenanceService,
} from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import type { CallOptions, Client, Repeatable } from "../../../client/index.ts";
import { listAlarms, printAlarms } from "./alarm-call.ts";

export const alarmDisarm = command({
  words: ["alarm", "disarm"],
  summary: "Disarms all alarms and lists them",
  examples: ["alarm disarm"],
  synopsis: "disarm",
  run,
});

async function run(call: Call): Promise<number> {
  return printAlarms(call, "alarm disarm command accepts no arguments", disarmAlarms);
}

/** Disarms each alarm separately; the answer lists the disarmed ones and has no header. */
async function disarmAlarms(
  client: Client,
  options: CallOptions & Repeatable,
): Promise<AlarmResponse> {
  const gone: AlarmMember[] = [];
  for (const { memberID, alarm } of (await listAlarms(client, options)).alarms) {
    const request = { action: AlarmAction.DEACTIVATE, memberID, alarm };
    gone.push(...(await client.call(MaintenanceService.alarm, request, options)).alarms);
  }
  return AlarmResponse.create({ alarms: gone });
}
