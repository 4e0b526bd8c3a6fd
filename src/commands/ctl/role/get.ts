// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { exactWords } from "../../../cli/ctl/auth-change.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { NEEDS_NAME } from "./role-arguments.ts";

export const roleGet = command({
  words: ["role", "get"],
  summary: "Shows the permissions of a role",
  examples: ["role get reader"],
  synopsis: "get <role name>",
  args: {
    role: { name: "role", required: true, description: "name of the role" },
  },
  run,
});

async function run(call: Call): Promise<number> {
  const [role = ""] = exactWords(call, 1, `role get command ${NEEDS_NAME}`);
  const { options, format, printer } = await openSession(call);
  const response = await withClient(options, (client) =>
    client.call(AuthService.roleGet, { role }, { repeatable: true }),
  );
  printAnswer(call.terminal, format, printer.roleGet, { name: role, response });
  return ExitCode.success;
}
