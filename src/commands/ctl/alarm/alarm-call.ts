// SPDX-License-Identifier: Apache-2.0

import {
  type AlarmMember,
  type AlarmResponse,
  ClusterService,
  MaintenanceService,
  type Member,
} from "../../../api/gen/etcdserverpb.ts";
import { escapeForTerminal } from "../../../base/terminal-text.ts";
import type { Call } from "../../../cli/command.ts";
import { openTimedSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { badArguments, ExitCode } from "../../../cli/failures/exit-code.ts";
import { alarmName } from "../../../cli/print/alarm-name.ts";
import { isInteractive } from "../../../cli/terminal/interactive.ts";
import type { CallOptions, Client, Repeatable } from "../../../client/index.ts";

type Ask = (client: Client, options: CallOptions & Repeatable) => Promise<AlarmResponse>;

export async function printAlarms(call: Call, refusal: string, ask: Ask): Promise<number> {
  if (call.positional.length > 0) throw badArguments(refusal);
  const session = await openTimedSession(call);
  const options = { deadlineMs: session.deadlineMs, repeatable: true };
  if (isInteractive(call)) {
    const text = await withClient(session.options, async (client) => {
      const { alarms } = await ask(client, options);
      const { members } = await client.call(ClusterService.memberList, {}, options);
      return alarms.map((alarm) => alarmSentence(alarm, members)).join("");
    });
    call.terminal.out(text === "" ? "no alarms\n" : text);
    return ExitCode.success;
  }
  const response = await withClient(session.options, (client) => ask(client, options));
  printAnswer(call.terminal, session.format, session.printer.alarm, response);
  return ExitCode.success;
}

function alarmSentence({ memberID, alarm }: AlarmMember, members: readonly Member[]): string {
  const name = members.find(({ ID }) => ID === memberID)?.name ?? "";
  const id = memberID.toString(16);
  return `${name === "" ? id : `${escapeForTerminal(name)} (${id})`}: ${alarmName(alarm)}\n`;
}

export const listAlarms: Ask = (client, options) =>
  client.call(MaintenanceService.alarm, {}, options);
