// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openTimedSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { refuseArguments } from "./auth-arguments.ts";

export const authStatus = command({
  words: ["auth", "status"],
  summary: "Shows whether authentication is enabled",
  examples: ["auth status"],
  synopsis: "status",
  run,
});

async function run(call: Call): Promise<number> {
  refuseArguments(call, "status");
  const { options, format, printer, deadlineMs } = await openTimedSession(call);
  const response = await withClient(options, (client) =>
    client.call(AuthService.authStatus, {}, { deadlineMs, repeatable: true }),
  );
  printAnswer(call.terminal, format, printer.authStatus, response);
  return ExitCode.success;
}
