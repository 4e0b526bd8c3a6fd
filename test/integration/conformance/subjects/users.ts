// SPDX-License-Identifier: Apache-2.0
// Users, roles, and calls as a user.

import { afterAll, beforeAll } from "vitest";
import { AuthService, KVService } from "../../../../src/api/gen/etcdserverpb.ts";
import type { Init, MethodDescriptor } from "../../../../src/api/message-codec.ts";
import type { CallOptions } from "../../../support/harness/grpc-client.ts";
import type { ServerOptions } from "../../../support/harness/server-process.ts";
import { refusal } from "./refusal.ts";
import { type Bytes, bytes, putRequest, rangeRequest } from "./requests.ts";
import { Store } from "./store.ts";

export const cheapHashes = ["--bcrypt-cost=4"];

/** Errors of calls about users, with their exact text. */
export const refusedAuth = {
  userEmpty: refusal("INVALID_ARGUMENT", "etcdserver: user name is empty"),
  userNotFound: refusal("FAILED_PRECONDITION", "etcdserver: user name not found"),
  userExists: refusal("FAILED_PRECONDITION", "etcdserver: user name already exists"),
  roleEmpty: refusal("INVALID_ARGUMENT", "etcdserver: role name is empty"),
  roleExists: refusal("FAILED_PRECONDITION", "etcdserver: role name already exists"),
  roleNotFound: refusal("FAILED_PRECONDITION", "etcdserver: role name not found"),
  notGranted: refusal("FAILED_PRECONDITION", "etcdserver: role is not granted to the user"),
  notPermitted: refusal("FAILED_PRECONDITION", "etcdserver: permission is not granted to the role"),
  notGiven: refusal("INVALID_ARGUMENT", "etcdserver: permission not given"),
  management: refusal("INVALID_ARGUMENT", "etcdserver: invalid auth management"),
  noRoot: refusal("FAILED_PRECONDITION", "etcdserver: root user does not exist"),
  failed: refusal(
    "INVALID_ARGUMENT",
    "etcdserver: authentication failed, invalid user ID or password",
  ),
  token: refusal("UNAUTHENTICATED", "etcdserver: invalid auth token"),
  denied: refusal("PERMISSION_DENIED", "etcdserver: permission denied"),
  oldRevision: refusal("INVALID_ARGUMENT", "etcdserver: revision of auth store is old"),
} as const;

export const READ = 0;
export const WRITE = 1;
export const READWRITE = 2;
export type Allowed = readonly [type: 0 | 1 | 2, key: Bytes, rangeEnd?: Bytes];

/** A server with users; calls use the token of the named user if there is one. */
export class Users {
  readonly store: Store;
  readonly #tokens = new Map<string, string>();

  constructor(store: Store) {
    this.store = store;
  }

  as(name: string): CallOptions {
    const token = this.#tokens.get(name);
    return token === undefined ? {} : { metadata: { token } };
  }

  tokenOf(name: string): string {
    return this.#tokens.get(name) ?? "";
  }

  call<Q, R>(method: MethodDescriptor<Q, R>, request: Init<Q>, name = "root"): Promise<R> {
    return this.store.client.unary(method, request, this.as(name));
  }

  put(name: string, key: Bytes, options = {}) {
    return this.call(KVService.put, putRequest(key, "v", options), name);
  }

  range(name: string, key: Bytes, options = {}) {
    return this.call(KVService.range, rangeRequest(key, options), name);
  }

  /** Adds a user whose password equals the name. */
  add(name: string) {
    return this.call(AuthService.userAdd, { name, password: name });
  }

  /** Adds a user with a role of the same name and these permissions, and logs in. */
  async addWith(name: string, ...allowed: readonly Allowed[]): Promise<void> {
    await this.add(name);
    await this.addRole(name, ...allowed);
    await this.call(AuthService.userGrantRole, { user: name, role: name });
    await this.logIn("root");
    await this.logIn(name);
  }

  async addRole(name: string, ...allowed: readonly Allowed[]): Promise<void> {
    await this.call(AuthService.roleAdd, { name });
    for (const each of allowed) await this.allow(name, each);
  }

  allow(name: string, [permType, key, rangeEnd = ""]: Allowed) {
    const perm = { permType, key: bytes(key), rangeEnd: bytes(rangeEnd) };
    return this.call(AuthService.roleGrantPermission, { name, perm });
  }

  disallow(role: string, key: Bytes, rangeEnd: Bytes = "") {
    const range = { key: bytes(key), rangeEnd: bytes(rangeEnd) };
    return this.call(AuthService.roleRevokePermission, { role, ...range });
  }

  async logIn(name: string, password = name): Promise<string> {
    const { token } = await this.store.client.unary(AuthService.authenticate, { name, password });
    this.#tokens.set(name, token);
    return token;
  }

  /** Adds root and enables authentication. */
  async enable(): Promise<void> {
    await this.add("root");
    await this.call(AuthService.userGrantRole, { user: "root", role: "root" });
    await this.call(AuthService.authEnable, {});
    await this.logIn("root");
  }

  async revision(): Promise<number> {
    return (await this.call(AuthService.authStatus, {})).authRevision;
  }

  /** By how much `change` increases the auth revision. */
  async taking(change: () => Promise<unknown>): Promise<number> {
    const before = await this.revision();
    await change();
    return (await this.revision()) - before;
  }
}

/** One server for all cases of a group; each case uses its own user names. */
export function sharedUsers(isEnabled: boolean, options: ServerOptions = {}): () => Users {
  let users: Users | undefined;
  beforeAll(async () => {
    const args = [...cheapHashes, ...(options.args ?? [])];
    users = new Users(await Store.open({ ...options, args }));
    if (isEnabled) await users.enable();
  });
  afterAll(() => users?.store.close());
  return () => {
    if (users === undefined) throw new Error("the server of this group did not start");
    return users;
  };
}

/** Runs `body` on a new server with authentication enabled, unless `isEnabled` is false. */
export async function withUsers(
  body: (users: Users) => Promise<void>,
  isEnabled = true,
  args: readonly string[] = [],
): Promise<void> {
  const store = await Store.open({ args: [...cheapHashes, ...args] });
  try {
    const users = new Users(store);
    if (isEnabled) await users.enable();
    await body(users);
  } finally {
    await store.close();
  }
}
