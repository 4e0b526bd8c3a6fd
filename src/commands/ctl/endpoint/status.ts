// SPDX-License-Identifier: Apache-2.0

import { MaintenanceService, type StatusResponse } from "../../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../../api/rpc-errors.ts";
import { escapeForTerminal } from "../../../base/terminal-text.ts";
import { type Call, command } from "../../../cli/command.ts";
import { commandDeadline, printAnswer, withClient } from "../../../cli/connect.ts";
import { type EndpointSession, openEndpointSession } from "../../../cli/ctl/endpoints.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { knowsNoLeader } from "../../../cli/failures/no-leader.ts";
import type { EndpointStatus } from "../../../cli/print/printable.ts";
import { isPersonHelped } from "../../../cli/terminal/interactive.ts";
import { failureText } from "../../../client/failure-text.ts";
import { type Client, type ClientOptions, RpcError } from "../../../client/index.ts";

export const endpointStatus = command({
  words: ["endpoint", "status"],
  summary: "Shows the version, database size and raft state of each endpoint",
  examples: ["endpoint status --cluster -w table"],
  synopsis: "status",
  run,
});

async function run(call: Call): Promise<number> {
  const session = await openEndpointSession(call);
  if (isPersonHelped(call.program, call.terminal)) return statusForPerson(call, session);
  const found: EndpointStatus[] = [];
  let failed = false;
  for (const endpoint of session.endpoints) {
    await withClient({ ...session.options, endpoints: [endpoint] }, async (client) => {
      try {
        const deadlineMs = commandDeadline(call.values);
        const options = { deadlineMs, repeatable: true };
        const status = await client.call(MaintenanceService.status, {}, options);
        found.push({ endpoint, status });
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        failed = true;
        const text = `Failed to get the status of endpoint ${endpoint} (${error.message})\n`;
        call.terminal.error(text);
      }
    });
  }
  printAnswer(call.terminal, session.format, session.printer.endpointStatus, found);
  return failed ? ExitCode.error : ExitCode.success;
}

/** Asks all endpoints at once, and says of each that fails what is wrong with it. */
async function statusForPerson(call: Call, session: EndpointSession): Promise<number> {
  const deadlineMs = commandDeadline(call.values);
  const answers = await Promise.all(
    session.endpoints.map(async (endpoint) => {
      const options = { ...session.options, endpoints: [endpoint] };
      return { endpoint, ...(await statusOrProblem(options, deadlineMs)) };
    }),
  );
  const found = answers.flatMap(({ endpoint, status }) => (status ? [{ endpoint, status }] : []));
  if (found.length > 0 || session.format !== "simple") {
    printAnswer(call.terminal, session.format, session.printer.endpointStatus, found);
  }
  for (const { endpoint, problem } of answers) {
    if (problem !== undefined) call.terminal.error(`${escapeForTerminal(endpoint)}: ${problem}\n`);
  }
  return found.length < answers.length ? ExitCode.error : ExitCode.success;
}

interface StatusOrProblem {
  readonly status?: StatusResponse;
  readonly problem?: string;
}

/** Logs in only if the member wants it, since without a leader nobody can. */
async function statusOrProblem(
  { login, ...options }: ClientOptions,
  deadlineMs: number,
): Promise<StatusOrProblem> {
  const limits = { deadlineMs, failsFast: true };
  const ask = (client: Client): Promise<StatusResponse> =>
    client.call(MaintenanceService.status, {}, limits);
  try {
    return { status: await withClient(options, ask) };
  } catch (error) {
    const refusal = causeOf(error);
    const isLoginWanted = refusal.details === rpcErrors.userEmpty.message;
    if (!isLoginWanted || login === undefined) return { problem: failureText(refusal) };
  }
  try {
    return { status: await withClient({ ...options, login }, ask) };
  } catch (error) {
    const { endpoints, tls } = options;
    return {
      problem: (await knowsNoLeader(endpoints[0] ?? "", { tls, timeoutMs: HEALTH_MS }))
        ? "running, but it knows no leader, and without one nobody can log in"
        : failureText(causeOf(error)),
    };
  }
}

const HEALTH_MS = 1000;

function causeOf(error: unknown): RpcError {
  if (error instanceof CommandFailure && error.cause instanceof RpcError) return error.cause;
  throw error;
}
