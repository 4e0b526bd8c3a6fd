// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { exactWords } from "../../../cli/ctl/auth-change.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";

export const userList = command({
  words: ["user", "list"],
  summary: "Lists all users",
  examples: ["user list"],
  synopsis: "list",
  run,
});

async function run(call: Call): Promise<number> {
  exactWords(call, 0, "user list command requires no arguments");
  const { options, format, printer } = await openSession(call);
  const response = await withClient(options, (client) =>
    client.call(AuthService.userList, {}, { repeatable: true }),
  );
  printAnswer(call.terminal, format, printer.userList, response);
  return ExitCode.success;
}
