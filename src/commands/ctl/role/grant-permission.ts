// SPDX-License-Identifier: Apache-2.0

import { Permission_Type } from "../../../api/gen/authpb.ts";
import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { changeAuth } from "../../../cli/ctl/auth-change.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";
import { boolFlag } from "../../../cli/flags/flag.ts";
import { rejectExtraWords } from "../../../cli/flags/ignored-input.ts";
import { permittedKeys } from "./role-arguments.ts";

export const roleGrantPermission = command({
  words: ["role", "grant-permission"],
  summary: "Grants a role permission to read or write keys",
  examples: [
    "role grant-permission --prefix reader read /app/",
    "role grant-permission writer readwrite greeting",
  ],
  synopsis: "grant-permission [options] <role name> <permission type> <key> [endkey]",
  args: {
    role: { name: "role", required: true, description: "name of the role" },
    permission: { name: "permission", required: true, description: "read, write or readwrite" },
    key: { name: "key", required: true, description: "key, or start of the range" },
    end: { name: "end", description: "end of the range, exclusive" },
  },
  flags: {
    prefix: boolFlag("grant it for all keys with this prefix"),
    "from-key": boolFlag("grant it for all keys greater than or equal to the key"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  if (call.program.isExact !== true) rejectExtraWords(call.positional, 4);
  const [name = "", type = "", ...keys] = call.positional;
  if (keys.length === 0) {
    throw badArguments(
      "role grant command requires role name, permission type, and key [endkey] as its argument",
    );
  }
  const permType = Object.entries(Permission_Type).find(([known]) => known === type.toUpperCase());
  if (permType === undefined) throw badArguments(`invalid permission type: ${type}`);
  const request = { name, perm: { permType: permType[1], ...permittedKeys(call, keys) } };
  return changeAuth(call, AuthService.roleGrantPermission, request, `Role ${name} updated`);
}
