// SPDX-License-Identifier: Apache-2.0

import { types } from "node:util";
import { AuthService } from "../../api/gen/etcdserverpb.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { aString, check, checkObject, rule } from "./arguments.ts";
import type { Calls, Limits } from "./calls.ts";
import { checkNamed, keyRange, type Range } from "./ranges.ts";
import { isKey, type Key, keyBytes } from "./values.ts";

/** The type of a permission. */
export type Access = "read" | "write" | "readwrite";

const permTypes = { read: 0, write: 1, readwrite: 2 } as const;
const anAccess = rule('"read", "write" or "readwrite"', (value) =>
  Object.hasOwn(permTypes, String(value)),
);
const USER = {
  password: aString,
  roles: rule(
    "an array of strings",
    (value) =>
      (Array.isArray(value) || types.isSet(value)) &&
      [...value].every((role) => typeof role === "string"),
  ),
};

/** Role-based access control: users have roles, and roles have permissions on keys. */
export class Auth {
  readonly #calls: Calls;

  /** @internal */
  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** Enables authentication. The user `root` must exist and have the role `root`. */
  async enable(limits?: Limits): Promise<void> {
    await this.#calls.write(AuthService.authEnable, {}, limits);
  }

  /** Disables authentication. */
  async disable(limits?: Limits): Promise<void> {
    await this.#calls.write(AuthService.authDisable, {}, limits);
  }

  /** Adds a user. Without a password, it can only authenticate by client certificate. */
  async addUser(
    name: string,
    user: { password?: string; roles?: readonly string[] },
    limits?: Limits,
  ): Promise<void> {
    checkObject("the user", user, USER);
    const { password = "", roles = [] } = user;
    const options = { noPassword: password === "" };
    await this.#calls.write(AuthService.userAdd, { name, password, options }, limits);
    for (const role of roles) await this.grant(name, role, limits);
  }

  /** Deletes a user. */
  async removeUser(name: string, limits?: Limits): Promise<void> {
    await this.#calls.write(AuthService.userDelete, { name }, limits);
  }

  /** Changes a user's password. */
  async setPassword(name: string, password: string, limits?: Limits): Promise<void> {
    check("the password", password, aString);
    await this.#calls.write(AuthService.userChangePassword, { name, password }, limits);
  }

  /** Lists the names of all users. */
  async users(limits?: Limits): Promise<string[]> {
    return (await this.#calls.read(AuthService.userList, {}, limits)).users;
  }

  /** Lists a user's roles. */
  async rolesOf(user: string, limits?: Limits): Promise<string[]> {
    return (await this.#calls.read(AuthService.userGet, { name: user }, limits)).roles;
  }

  /** Grants a role to a user. */
  async grant(user: string, role: string, limits?: Limits): Promise<void> {
    await this.#calls.write(AuthService.userGrantRole, { user, role }, limits);
  }

  /** Revokes a role from a user. */
  async revoke(user: string, role: string, limits?: Limits): Promise<void> {
    await this.#calls.write(AuthService.userRevokeRole, { name: user, role }, limits);
  }

  /** Adds a role without permissions. */
  async addRole(name: string, limits?: Limits): Promise<void> {
    await this.#calls.write(AuthService.roleAdd, { name }, limits);
  }

  /** Deletes a role. */
  async removeRole(name: string, limits?: Limits): Promise<void> {
    await this.#calls.write(AuthService.roleDelete, { role: name }, limits);
  }

  /** Lists the names of all roles. */
  async roles(limits?: Limits): Promise<string[]> {
    return (await this.#calls.read(AuthService.roleList, {}, limits)).roles;
  }

  /** Grants a role a permission on a key or a range. */
  async allow(role: string, access: Access, keys: Key | Range, limits?: Limits): Promise<void> {
    check("the access", access, anAccess);
    const perm = { permType: permTypes[access], ...rangeOf(keys) };
    await this.#calls.write(AuthService.roleGrantPermission, { name: role, perm }, limits);
  }

  /** Revokes a role's permission on exactly this key or range. */
  async forbid(role: string, keys: Key | Range, limits?: Limits): Promise<void> {
    const request = { role, ...rangeOf(keys) };
    await this.#calls.write(AuthService.roleRevokePermission, request, limits);
  }
}

function rangeOf(keys: Key | Range) {
  if (isKey(keys)) return { key: keyBytes(keys) };
  checkNamed(keys);
  return keyRange(keys, EMPTY_BYTES);
}
