// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../api/gen/etcdserverpb.ts";
import { encodeText } from "../../../base/byte-text.ts";
import { type Call, command } from "../../../cli/command.ts";
import { changeAuth } from "../../../cli/ctl/auth-change.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";
import { boolFlag } from "../../../cli/flags/flag.ts";
import { rejectExtraWords } from "../../../cli/flags/ignored-input.ts";
import { revokedRange } from "../../../cli/print/permissions.ts";
import { permittedKeys } from "./role-arguments.ts";

export const roleRevokePermission = command({
  words: ["role", "revoke-permission"],
  summary: "Revokes a role's permission for keys",
  examples: ["role revoke-permission --prefix reader /app/"],
  synopsis: "revoke-permission <role name> <key> [endkey]",
  args: {
    role: { name: "role", required: true, description: "name of the role" },
    key: { name: "key", required: true, description: "key, or start of the range" },
    end: { name: "end", description: "end of the range, exclusive" },
  },
  flags: {
    prefix: boolFlag("revoke it for all keys with this prefix"),
    "from-key": boolFlag("revoke it for all keys greater than or equal to the key"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  if (call.program.isExact !== true) rejectExtraWords(call.positional, 3);
  const [role = "", ...keys] = call.positional;
  if (keys.length === 0) {
    throw badArguments(
      "role revoke-permission command requires role name and key [endkey] as its argument",
    );
  }
  const range = permittedKeys(call, keys);
  const done = revokedRange(role, { key: encodeText(keys[0] ?? ""), rangeEnd: range.rangeEnd });
  return changeAuth(call, AuthService.roleRevokePermission, { role, ...range }, done);
}
