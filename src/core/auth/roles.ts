// SPDX-License-Identifier: Apache-2.0

import { Permission, Permission_Type, type Role } from "../../api/gen/authpb.ts";
import type {
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
} from "../../api/gen/etcdserverpb.ts";
import { encodeText } from "../../base/byte-text.ts";
import { compareBytes, equalBytes } from "../../base/bytes.ts";
import { isStorable } from "./auth-rows.ts";
import { type AuthState, ROOT_ROLE } from "./auth-state.ts";
import { isOpenEnd } from "./key-rights.ts";
import { withSortedIn } from "./permission-order.ts";
import type { AuthRefusal } from "./refusal.ts";

const EVERYTHING = Permission.create({
  permType: Permission_Type.READWRITE,
  rangeEnd: Uint8Array.of(0),
});

/** Changes of roles. Each method returns why it refused; a refused change does nothing. */
export class Roles {
  readonly #state: AuthState;

  constructor(state: AuthState) {
    this.#state = state;
  }

  get(name: string): Role | undefined {
    return this.#state.rows.roles.get(name);
  }

  /** The permissions of a role; root has all of them, whatever it was granted. */
  permissionsOf(name: string): readonly Permission[] | undefined {
    return name === ROOT_ROLE && this.get(name) !== undefined
      ? [EVERYTHING]
      : this.get(name)?.keyPermission;
  }

  names(): readonly string[] {
    return this.#state.rows.roles.names();
  }

  add(role: string): AuthRefusal | undefined {
    if (role === "") return "roleEmpty";
    const name = encodeText(role);
    if (!isStorable(name)) return "nameTooLong";
    if (this.get(role) !== undefined) return "roleAlreadyExist";
    this.#put({ name, keyPermission: [] });
    return undefined;
  }

  /** Also revokes it from all users; together that is one new revision. */
  delete(name: string): AuthRefusal | undefined {
    if (this.#state.isEnabled && name === ROOT_ROLE) return "invalidAuthMgmt";
    if (this.get(name) === undefined) return "roleNotFound";
    const { users, roles } = this.#state.rows;
    roles.delete(name);
    for (const user of users.all()) {
      if (!user.roles.includes(name)) continue;
      users.put({ ...user, roles: user.roles.filter((role) => role !== name) });
    }
    this.#state.changed();
    return undefined;
  }

  grantPermission(request: AuthRoleGrantPermissionRequest): AuthRefusal | undefined {
    const { name, perm } = request;
    if (perm === undefined) return "permissionNotGiven";
    if (!isRange(perm)) return "invalidAuthMgmt";
    const role = this.get(name);
    if (role === undefined) return "roleNotFound";
    this.#put({ ...role, keyPermission: withPermission(role.keyPermission, perm) });
    return undefined;
  }

  revokePermission(request: AuthRoleRevokePermissionRequest): AuthRefusal | undefined {
    const role = this.get(request.role);
    if (role === undefined) return "roleNotFound";
    const left = role.keyPermission.filter((permission) => !isSameRange(permission, request));
    if (left.length === role.keyPermission.length) return "permissionNotGranted";
    this.#put({ ...role, keyPermission: left });
    return undefined;
  }

  #put(role: Role): void {
    this.#state.rows.roles.put(role);
    this.#state.changed();
  }
}

type KeyRange = Pick<Permission, "key" | "rangeEnd">;

export function isRange({ key, rangeEnd }: KeyRange): boolean {
  if (key.length === 0) return false;
  return rangeEnd.length === 0 || isOpenEnd(rangeEnd) || compareBytes(key, rangeEnd) < 0;
}

function isSameRange(a: KeyRange, b: KeyRange): boolean {
  return equalBytes(a.key, b.key) && equalBytes(a.rangeEnd, b.rangeEnd);
}

/**
 * Permissions are ordered by key, and those with the same key as etcd's sort leaves them. A grant
 * replaces the first permission with its key if the range end is equal too. Like etcd, it does not
 * look at the others: such a range is then listed twice, on every member.
 */
function withPermission(permissions: readonly Permission[], added: Permission): Permission[] {
  const first = permissions.findIndex(({ key }) => equalBytes(key, added.key));
  const found = permissions[first];
  if (found !== undefined && isSameRange(found, added)) return permissions.with(first, added);
  return withSortedIn(permissions, added, (a, b) => compareBytes(a.key, b.key));
}

/** Whether a grant would succeed, but leave a second permission on its range that allows more. */
export function keepsWiderPermission(
  permissions: readonly Permission[],
  added: Permission,
): boolean {
  if (added.permType === Permission_Type.READWRITE) return false;
  const after = withPermission(permissions, added);
  return after.some((each) => isSameRange(each, added) && each.permType !== added.permType);
}
