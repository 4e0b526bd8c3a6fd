// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { commandDeadline, openSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { refuseArguments } from "../../../cli/ctl/auth.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";

export const authStatus = command({
  words: ["auth", "status"],
  summary: "Shows whether authentication is enabled",
  examples: ["auth status"],
  synopsis: "status",
  run,
});

async function run(call: Call): Promise<number> {
  refuseArguments(call, "status");
  const deadlineMs = commandDeadline(call.values);
  const { options, format, printer } = await openSession(call);
  const response = await withClient(options, (client) =>
    client.call(AuthService.authStatus, {}, { deadlineMs, repeatable: true }),
  );
  printAnswer(call.terminal, format, printer.authStatus, response);
  return ExitCode.success;
}
