// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { exactWords } from "../../../cli/ctl/auth-change.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { boolFlag } from "../../../cli/flags/flag.ts";
import { NEEDS_NAME } from "./user-arguments.ts";

export const userGet = command({
  words: ["user", "get"],
  summary: "Shows the roles of a user",
  examples: ["user get alice --detail"],
  synopsis: "get <user name> [options]",
  args: {
    user: { name: "user", required: true, description: "name of the user" },
  },
  flags: {
    detail: boolFlag("also show the permissions of the roles"),
  },
  run,
});

/** With details, the permissions of each role follow. */
async function run(call: Call): Promise<number> {
  const [name = ""] = exactWords(call, 1, `user get command ${NEEDS_NAME}`);
  const { terminal } = call;
  const { options, format, printer } = await openSession(call);
  await withClient(options, async (client) => {
    const response = await client.call(AuthService.userGet, { name }, { repeatable: true });
    if (!call.values.bool("detail")) {
      return printAnswer(terminal, format, printer.userGet, { name, response });
    }
    terminal.out(`User: ${name}\n`);
    for (const role of response.roles) {
      terminal.out("\n");
      const found = await client.call(AuthService.roleGet, { role }, { repeatable: true });
      printAnswer(terminal, format, printer.roleGet, { name: role, response: found });
    }
  });
  return ExitCode.success;
}
