// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { changeAuth, exactWords } from "../../../cli/ctl/auth-change.ts";
import { NEEDS_NAME } from "./role-arguments.ts";

export const roleDelete = command({
  words: ["role", "delete"],
  summary: "Deletes a role",
  examples: ["role delete reader"],
  synopsis: "delete <role name>",
  args: {
    role: { name: "role", required: true, description: "name of the role" },
  },
  run,
});

async function run(call: Call): Promise<number> {
  const [role = ""] = exactWords(call, 1, `role delete command ${NEEDS_NAME}`);
  return changeAuth(call, AuthService.roleDelete, { role }, `Role ${role} deleted`);
}
