// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../api/gen/etcdserverpb.ts";
import { errorText } from "../base/error-text.ts";
import { printable } from "../base/terminal-text.ts";
import type { Client } from "../client/index.ts";
import { type AuthFacts, hasAmbiguousOrder, ROLES_NAMED_MAX } from "../core/diagnosis/index.ts";

/** Each role takes one entry in the Raft log. Further roles are reported as not checked. */
const ROLES_READ_MAX = 1000;

/** Reads the roles, which needs root if authentication is enabled. `call` sets the deadline. It never rejects. */
export async function readAuthFacts(call: Client["call"]): Promise<AuthFacts> {
  const facts = { hasRoot: true, ambiguousRoles: [] as string[], problem: "" };
  try {
    // The entry of `AuthStatus` would crash a member of etcd 3.4.
    facts.hasRoot = (await call(AuthService.userList, {})).users.includes("root");
    const { roles } = await call(AuthService.roleList, {});
    if (roles.length > ROLES_READ_MAX) facts.problem = `there are more than ${ROLES_READ_MAX}`;
    for (const role of roles.slice(0, ROLES_READ_MAX)) {
      // A name that is not UTF-8 is sent changed, and is not found. Its bytes would crash etcd 3.7.
      const { perm } = await call(AuthService.roleGet, { role }).catch((error: unknown) => {
        if (!errorText(error).includes("role name not found")) throw error;
        facts.problem = `role ${printable(role)} cannot be read`;
        return { perm: [] };
      });
      if (hasAmbiguousOrder(perm) && facts.ambiguousRoles.length < ROLES_NAMED_MAX)
        facts.ambiguousRoles.push(printable(role));
    }
  } catch (error) {
    facts.problem = `reading them needs a quorum and the role root (${printable(errorText(error))})`;
  }
  return facts;
}
