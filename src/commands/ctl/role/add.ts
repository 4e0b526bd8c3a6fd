// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { changeAuth, exactWords } from "../../../cli/ctl/auth-change.ts";
import { NEEDS_NAME } from "./role-arguments.ts";

export const roleAdd = command({
  words: ["role", "add"],
  summary: "Adds a role",
  examples: ["role add reader"],
  synopsis: "add <role name>",
  args: {
    role: { name: "role", required: true, description: "name of the role" },
  },
  run,
});

async function run(call: Call): Promise<number> {
  const [name = ""] = exactWords(call, 1, `role add command ${NEEDS_NAME}`);
  return changeAuth(call, AuthService.roleAdd, { name }, `Role ${name} created`);
}
