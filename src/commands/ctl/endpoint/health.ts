// SPDX-License-Identifier: Apache-2.0

import { type AlarmMember, KVService, MaintenanceService } from "../../../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../../api/rpc-errors.ts";
import { formatGoDuration } from "../../../base/go-duration.ts";
import { type Call, command } from "../../../cli/command.ts";
import { attemptReporter, commandDeadline, durationMs, printAnswer } from "../../../cli/connect.ts";
import { type EndpointSession, openEndpointSession } from "../../../cli/ctl/endpoints.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import type { EndpointHealth } from "../../../cli/print/printable.ts";
import { healthLine } from "../../../cli/print/simple.ts";
import { isPersonHelped } from "../../../cli/terminal/interactive.ts";
import { failureText } from "../../../client/failure-text.ts";
import type { AttemptFailure } from "../../../client/index.ts";
import { Client, RpcError } from "../../../client/index.ts";

export const endpointHealth = command({
  words: ["endpoint", "health"],
  summary: "Checks the health of each endpoint",
  examples: ["endpoint health --cluster"],
  synopsis: "health",
  run,
});

async function run(call: Call): Promise<number> {
  const session = await openEndpointSession(call);
  const found: EndpointHealth[] = [];
  await Promise.all(
    session.endpoints.map(async (endpoint) => {
      found.push(await checkHealth(call, session, endpoint));
    }),
  );
  const unhealthy = found.filter((item) => item.error !== "");
  printAnswer(call.terminal, session.format, session.printer.endpointHealth, found);
  if (session.format === "simple") {
    for (const item of unhealthy) call.terminal.error(healthLine(item));
  }
  if (unhealthy.length > 0) throw new CommandFailure(ExitCode.error, "unhealthy cluster");
  return ExitCode.success;
}

/** Reads a key linearizably, then checks for alarms. */
async function checkHealth(
  call: Call,
  session: EndpointSession,
  endpoint: string,
): Promise<EndpointHealth> {
  const onAttemptFailure = call.program.isExact
    ? attemptReporter(call.terminal, "client")
    : ({ error }: AttemptFailure) => call.terminal.error(`${endpoint}: ${error}\n`);
  const { options: shared } = session;
  // On a terminal this is shown differently.
  const reports = shared.onWait === undefined ? { onAttemptFailure } : {};
  const client = new Client({ ...shared, endpoints: [endpoint], ...reports });
  let start = process.hrtime.bigint();
  let error = "";
  try {
    await client.logIn({ deadlineMs: Date.now() + durationMs(call.values, "dial-timeout") });
    start = process.hrtime.bigint();
    const options = { deadlineMs: commandDeadline(call.values), repeatable: true };
    await readProbe(client, options);
    error = await alarmText(client, options);
  } catch (cause) {
    if (!(cause instanceof RpcError)) throw cause;
    error = isPersonHelped(call.program, call.terminal) ? failureText(cause) : cause.message;
  } finally {
    client.close();
  }
  const took = formatGoDuration(process.hrtime.bigint() - start);
  return { endpoint, health: error === "", took, error };
}

type Deadline = { readonly deadlineMs: number; readonly repeatable: boolean };

/** Without read permission, a quorum has still answered. */
async function readProbe(client: Client, options: Deadline): Promise<void> {
  try {
    await client.call(KVService.range, { key: Buffer.from("health") }, options);
  } catch (error) {
    if (!(error instanceof RpcError) || error.code !== GrpcCode.permissionDenied) throw error;
  }
}

async function alarmText(client: Client, options: Deadline): Promise<string> {
  try {
    const { alarms } = await client.call(MaintenanceService.alarm, {}, options);
    if (alarms.length === 0) return "";
    return `Active Alarm(s): ${alarms.map(alarmName).join("")}`;
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    return "Unable to fetch the alarm list";
  }
}

function alarmName(member: AlarmMember): string {
  const names: Readonly<Record<number, string>> = { 1: "NOSPACE ", 2: "CORRUPT " };
  return names[member.alarm] ?? "UNKNOWN ";
}
