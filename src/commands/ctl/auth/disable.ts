// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openTimedSession, withClient } from "../../../cli/connect.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { refuseArguments } from "./auth-arguments.ts";

export const authDisable = command({
  words: ["auth", "disable"],
  summary: "Disables authentication",
  examples: ["auth disable --user root"],
  synopsis: "disable",
  run,
});

async function run(call: Call): Promise<number> {
  refuseArguments(call, "disable");
  const { options, deadlineMs } = await openTimedSession(call);
  await withClient(options, (client) => client.call(AuthService.authDisable, {}, { deadlineMs }));
  call.terminal.out("Authentication Disabled\n");
  return ExitCode.success;
}
