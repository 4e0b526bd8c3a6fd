// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { changeAuth, exactWords } from "../../../cli/ctl/auth-change.ts";
import { NEEDS_NAME } from "./user-arguments.ts";

export const userDelete = command({
  words: ["user", "delete"],
  summary: "Deletes a user",
  examples: ["user delete alice"],
  synopsis: "delete <user name>",
  args: {
    user: { name: "user", required: true, description: "name of the user" },
  },
  run,
});

async function run(call: Call): Promise<number> {
  const [name = ""] = exactWords(call, 1, `user delete command ${NEEDS_NAME}`);
  return changeAuth(call, AuthService.userDelete, { name }, `User ${name} deleted`);
}
