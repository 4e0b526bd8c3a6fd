// SPDX-License-Identifier: Apache-2.0

import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Backend } from "../backend/index.ts";
import { AuthState, ROOT_ROLE, ROOT_USER } from "./auth-state.ts";
import type { Caller } from "./caller.ts";
import type { Access } from "./key-rights.ts";
import type { AuthRefusal } from "./refusal.ts";
import { Roles } from "./roles.ts";
import { SimpleTokens } from "./simple-tokens.ts";
import { type HashPassword, Users } from "./users.ts";

export interface AuthStoreOptions {
  readonly tokens?: SimpleTokens;
  /** For entries of etcd 3.4, which carry passwords; without it they are refused. */
  readonly hashPassword?: HashPassword;
}

/** Users, roles and their permissions. */
export class AuthStore {
  readonly users: Users;
  readonly roles: Roles;
  readonly tokens: SimpleTokens;
  readonly #state: AuthState;

  constructor(backend: Backend, options: AuthStoreOptions = {}) {
    const { tokens = new SimpleTokens(), hashPassword = () => undefined } = options;
    this.#state = new AuthState(backend);
    this.tokens = tokens;
    this.users = new Users(this.#state, hashPassword, (username) => tokens.forget(username));
    this.roles = new Roles(this.#state);
  }

  get isEnabled(): boolean {
    return this.#state.isEnabled;
  }

  /** Increases with every change of users and roles, the same on every member. */
  get revision(): number {
    return this.#state.revision;
  }

  /** The member itself as a caller, which may do everything, at the current revision. */
  root(): Caller {
    return this.callerNamed(ROOT_USER);
  }

  /** A user as a caller, at the current revision. */
  callerNamed(username: string): Caller {
    return { username, authRevision: this.revision };
  }

  /** Adopts rows that have replaced the previous ones. */
  reload(): void {
    this.#state.reload();
    this.tokens.clear();
  }

  enable(): AuthRefusal | undefined {
    if (this.isEnabled) return undefined;
    const root = this.users.get(ROOT_USER);
    if (root === undefined) return "rootUserNotExist";
    if (!root.roles.includes(ROOT_ROLE)) return "rootRoleNotExist";
    this.#state.setEnabled(true);
    return undefined;
  }

  disable(): void {
    if (!this.isEnabled) return;
    this.#state.setEnabled(false);
    this.#state.changed();
    this.tokens.clear();
  }

  /** The stored hash for checking a user's password, or why there is none. */
  passwordOf(username: string): Uint8Array | AuthRefusal {
    if (!this.isEnabled) return "authNotEnabled";
    const user = this.users.get(username);
    if (user === undefined) return "authFailed";
    return user.options?.noPassword === true ? "noPasswordUser" : user.password;
  }

  /** Why a caller may not administer the cluster, if so. */
  checkAdmin({ username }: Caller): AuthRefusal | undefined {
    if (!this.isEnabled) return undefined;
    if (username === "") return "userEmpty";
    const rights = this.#state.rightsOf(username);
    if (rights === undefined) return "userNotFound";
    return rights === "all" ? undefined : "permissionDenied";
  }

  /**
   * Why a caller may not read or write the keys of a range (in the form used by requests), if so.
   */
  checkKeys(
    { username, authRevision }: Caller,
    access: Access,
    key: Uint8Array,
    rangeEnd: Uint8Array,
  ): AuthRefusal | undefined {
    if (!this.isEnabled) return undefined;
    if (authRevision === 0) return "userEmpty";
    if (authRevision < this.revision) return "authOldRevision";
    const rights = this.#state.rightsOf(username);
    if (rights === "all") return undefined;
    return rights?.covers(access, key, rangeEnd) === true ? undefined : "permissionDenied";
  }

  /**
   * The same for a set of keys, of which `next` returns the least from a given key on. One key of
   * each permitted range is checked, so the time does not depend on the size of the set.
   */
  checkKeySet(
    caller: Caller,
    access: Access,
    next: (first: Uint8Array) => Uint8Array | undefined,
  ): AuthRefusal | undefined {
    for (let key = next(EMPTY_BYTES); key !== undefined;) {
      const refusal = this.checkKeys(caller, access, key, EMPTY_BYTES);
      if (refusal !== undefined) return refusal;
      const rights = this.#state.rightsOf(caller.username);
      const denied = this.isEnabled && rights !== "all" && rights?.firstDenied(access, key);
      key = denied ? next(denied) : undefined;
    }
    return undefined;
  }

  hasRole(username: string, role: string): boolean {
    return this.users.get(username)?.roles.includes(role) === true;
  }
}
