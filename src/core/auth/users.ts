// SPDX-License-Identifier: Apache-2.0

import type { User } from "../../api/gen/authpb.ts";
import type {
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
} from "../../api/gen/etcdserverpb.ts";
import { encodeText } from "../../base/byte-text.ts";
import { compareBytes, EMPTY_BYTES } from "../../base/bytes.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import { isStorable } from "./auth-rows.ts";
import { type AuthState, ROOT_ROLE, ROOT_USER } from "./auth-state.ts";
import type { AuthRefusal } from "./refusal.ts";

/** Hashes a password with bcrypt; undefined if that fails. */
export type HashPassword = (password: string) => Uint8Array | undefined;

const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

/** Changes of users. Each method returns why it refused; a refused change does nothing. */
export class Users {
  readonly #state: AuthState;
  readonly #hashPassword: HashPassword;
  /** Called when a user's earlier proofs of identity become invalid. */
  readonly #disowned: (username: string) => void;

  constructor(state: AuthState, hashPassword: HashPassword, disowned: (username: string) => void) {
    this.#state = state;
    this.#hashPassword = hashPassword;
    this.#disowned = disowned;
  }

  get(name: string): User | undefined {
    return this.#state.rows.users.get(name);
  }

  names(): readonly string[] {
    return this.#state.rows.users.names();
  }

  add(request: AuthUserAddRequest): AuthRefusal | undefined {
    if (request.name === "") return "userEmpty";
    const name = encodeText(request.name);
    if (!isStorable(name)) return "nameTooLong";
    if (this.get(request.name) !== undefined) return "userAlreadyExist";
    const options = request.options ?? { noPassword: false };
    const password = options.noPassword ? EMPTY_BYTES : this.#password(request);
    if (password === undefined) return "noPasswordUser";
    this.#put({ name, password, roles: [], options });
    return undefined;
  }

  delete(name: string): AuthRefusal | undefined {
    if (this.#state.isEnabled && name === ROOT_USER) return "invalidAuthMgmt";
    if (this.get(name) === undefined) return "userNotFound";
    this.#state.rows.users.delete(name);
    this.#state.changed();
    this.#disowned(name);
    return undefined;
  }

  changePassword(request: AuthUserChangePasswordRequest): AuthRefusal | undefined {
    const user = this.get(request.name);
    if (user === undefined) return "userNotFound";
    const hasPassword = user.options?.noPassword !== true;
    const password = hasPassword ? this.#password(request) : EMPTY_BYTES;
    if (password === undefined) return "noPasswordUser";
    this.#put({ ...user, password });
    this.#disowned(request.name);
    return undefined;
  }

  grantRole(name: string, role: string): AuthRefusal | undefined {
    const user = this.get(name);
    if (user === undefined) return "userNotFound";
    // The role root needs no row.
    if (role !== ROOT_ROLE && this.#state.rows.roles.get(role) === undefined) {
      return "roleNotFound";
    }
    if (user.roles.includes(role)) return undefined;
    const bytes = encodeText(role);
    const at = partitionPoint(user.roles, (each) => compareBytes(encodeText(each), bytes) < 0);
    this.#put({ ...user, roles: user.roles.toSpliced(at, 0, role) });
    return undefined;
  }

  revokeRole(name: string, role: string): AuthRefusal | undefined {
    if (this.#state.isEnabled && name === ROOT_USER && role === ROOT_ROLE) {
      return "invalidAuthMgmt";
    }
    const user = this.get(name);
    if (user === undefined) return "userNotFound";
    if (!user.roles.includes(role)) return "roleNotGranted";
    this.#put({ ...user, roles: user.roles.filter((each) => each !== role) });
    return undefined;
  }

  #put(user: User): void {
    this.#state.rows.users.put(user);
    this.#state.changed();
  }

  /** The hash in the entry; entries of 3.4 have the password instead. */
  #password(request: {
    readonly password: string;
    readonly hashedPassword: string;
  }): Uint8Array | undefined {
    if (request.hashedPassword === "" && request.password !== "") {
      return this.#hashPassword(request.password);
    }
    const text = request.hashedPassword.replace(/[\r\n]/g, "");
    return BASE64.test(text) ? Buffer.from(text, "base64") : undefined;
  }
}
