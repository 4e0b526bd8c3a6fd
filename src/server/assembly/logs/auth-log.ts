// SPDX-License-Identifier: Apache-2.0
//
// Changes of users, roles and authentication, with etcd's messages and fields: security alerts match
// them. Every member logs them, and none logs a password or its hash.

import { Permission_Type } from "../../../api/gen/authpb.ts";
import type { LogFields, Logger } from "../../../base/contracts/logger.ts";
import type { AuthChange, AuthChanged, AuthChangeFacts } from "../../../core/apply/index.ts";

const CALLER = "assembly/logs/auth-log.ts";

export function authLog(logger: Logger): AuthChanged {
  return (change, facts) => {
    const [message, fields] = lineOf(change, facts);
    logger.log("info", CALLER, message, { ...fields, "requested-by": facts.by });
    const isAdded = change.kind === "authUserAdd" || change.kind === "authRoleAdd";
    if (isAdded && !change.message.name.isWellFormed()) {
      logger.log("warn", CALLER, "added a user or role whose name is not UTF-8", {
        fix: "delete it through etcd 3.5 or 3.6: etcd 3.7 cannot use such a name, and can exit",
      });
    }
  };
}

function lineOf(
  { kind, message }: AuthChange,
  { rolesBefore, roles }: AuthChangeFacts,
): [string, LogFields] {
  switch (kind) {
    case "authEnable":
      return ["enabled authentication", {}];
    case "authDisable":
      return ["disabled authentication", {}];
    case "authUserAdd":
      return ["added a user", { "user-name": message.name }];
    case "authUserDelete":
      return ["deleted a user", { "user-name": message.name, "user-roles": rolesBefore }];
    case "authUserChangePassword":
      return ["changed a password of a user", { "user-name": message.name, "user-roles": roles }];
    case "authUserGrantRole": {
      const fields = { "user-name": message.user, "user-roles": roles };
      return ["granted a role to a user", { ...fields, "added-role-name": message.role }];
    }
    case "authUserRevokeRole": {
      const fields = {
        "user-name": message.name,
        "old-user-roles": rolesBefore,
        "new-user-roles": roles,
      };
      return ["revoked a role from a user", { ...fields, "revoked-role-name": message.role }];
    }
    case "authRoleAdd":
      return ["created a role", { "role-name": message.name }];
    case "authRoleDelete":
      return ["deleted a role", { "role-name": message.role }];
    case "authRoleGrantPermission": {
      const { name, perm } = message;
      const type = Object.entries(Permission_Type).find(([, value]) => value === perm?.permType);
      // etcd calls the role a user here.
      const fields = { "user-name": name, "permission-name": type?.[0] ?? "", ...rangeOf(perm) };
      return ["granted/updated a permission to a user", fields];
    }
    case "authRoleRevokePermission":
      return ["revoked a permission on range", { "role-name": message.role, ...rangeOf(message) }];
  }
}

function rangeOf(range: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } | undefined) {
  const decoder = new TextDecoder();
  return { key: decoder.decode(range?.key), "range-end": decoder.decode(range?.rangeEnd) };
}
