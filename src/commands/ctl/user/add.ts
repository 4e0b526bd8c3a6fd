// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { changeAuth, exactWords } from "../../../cli/ctl/auth-change.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";
import { boolFlag, textFlag } from "../../../cli/flags/flag.ts";
import { NEEDS_NAME, typedPassword } from "./user-arguments.ts";

export const userAdd = command({
  words: ["user", "add"],
  summary: "Adds a user",
  examples: ["user add alice", "user add web --no-password"],
  synopsis: "add <user name or user:password> [options]",
  args: {
    user: { name: "user", required: true, description: "name, or name:password" },
  },
  flags: {
    interactive: boolFlag("prompt for the password; if false, read it from the standard input", {
      value: true,
    }),
    "new-user-password": textFlag(
      "password of the new user; visible to other users of this machine",
    ),
    "no-password": boolFlag("create a user without a password, who logs in with a certificate"),
  },
  run,
});

interface NewUser {
  readonly name: string;
  readonly password: string;
}

async function run(call: Call): Promise<number> {
  const [word = ""] = exactWords(call, 1, `user add command ${NEEDS_NAME}`);
  const noPassword = call.values.bool("no-password");
  const { name, password } = noPassword ? { name: word, password: "" } : newUser(call, word);
  const request = { name, password, options: { noPassword } };
  return changeAuth(call, AuthService.userAdd, request, `User ${name} created`);
}

/** From the flag, after a colon, or from a prompt. */
function newUser(call: Call, word: string): NewUser {
  const given = call.values.text("new-user-password");
  if (given !== "") return { name: word, password: given };
  const colon = word.indexOf(":");
  if (colon === -1) return { name: word, password: typedPassword(call, word) };
  if (colon === 0) {
    throw badArguments("empty user name is not allowed");
  }
  return { name: word.slice(0, colon), password: word.slice(colon + 1) };
}
