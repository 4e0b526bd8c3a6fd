// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { changeAuth, exactWords } from "../../../cli/ctl/auth-change.ts";
import { boolFlag } from "../../../cli/flags/flag.ts";
import { NEEDS_NAME, typedPassword } from "./user-arguments.ts";

export const userPasswd = command({
  words: ["user", "passwd"],
  summary: "Changes the password of a user",
  examples: ["user passwd alice"],
  synopsis: "passwd <user name> [options]",
  args: {
    user: { name: "user", required: true, description: "name of the user" },
  },
  flags: {
    interactive: boolFlag("prompt for the password; if false, read it from the standard input", {
      value: true,
    }),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const [name = ""] = exactWords(call, 1, `user passwd command ${NEEDS_NAME}`);
  const password = typedPassword(call, name);
  const request = { name, password };
  return changeAuth(call, AuthService.userChangePassword, request, "Password updated");
}
