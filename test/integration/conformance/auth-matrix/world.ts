// SPDX-License-Identifier: Apache-2.0

import { AuthService, KVService, LeaseService } from "../../../../src/api/gen/etcdserverpb.ts";
import type { Init, MethodDescriptor } from "../../../../src/api/message-codec.ts";
import type { CallOptions, GrpcClient } from "../../../support/harness/grpc-client.ts";

export const bytes = (text: string): Uint8Array => Buffer.from(text);

const READ = 0;
const WRITE = 1;
const READWRITE = 2;

/** Users by name, with the permissions of their role, which has the same name. */
const users: Readonly<Record<string, readonly [permType: 0 | 1 | 2, key: string, end: string][]>> =
  {
    "without role": [],
    "other key": [[READWRITE, "other", ""]],
    reader: [[READ, "k", ""]],
    writer: [[WRITE, "k", ""]],
    "both, key": [[READWRITE, "k", ""]],
    "both, range": [
      [READWRITE, "a", "m"],
      [READWRITE, "m", "t"],
    ],
    certificate: [[READWRITE, "k", ""]],
  };

/** All callers: two without a valid user, and the users. */
export const callers: readonly string[] = ["nobody", "bad token", ...Object.keys(users), "root"];

/** A lease with the key "foreign", one with "k", and one without keys. */
export const LEASES = { foreign: 100n, own: 101n, empty: 102n };

/** A server with users and authentication enabled. */
export class AuthWorld {
  readonly client: GrpcClient;
  /** A client without a token, whose certificate has the name "certificate". */
  readonly #certified: GrpcClient;
  #tokens = new Map<string, string>();

  private constructor(client: GrpcClient, certified: GrpcClient) {
    this.client = client;
    this.#certified = certified;
  }

  static async open(client: GrpcClient, certified: GrpcClient): Promise<AuthWorld> {
    const world = new AuthWorld(client, certified);
    const names = Object.keys(users);
    for (const name of ["root", ...names]) {
      await client.unary(AuthService.userAdd, { name, password: name });
      if (name !== "root") await client.unary(AuthService.roleAdd, { name });
      await client.unary(AuthService.userGrantRole, { user: name, role: name });
    }
    for (const name of names) {
      for (const [permType, key, end] of users[name] ?? []) {
        const perm = { permType, key: bytes(key), rangeEnd: bytes(end) };
        await client.unary(AuthService.roleGrantPermission, { name, perm });
      }
    }
    await client.unary(AuthService.authEnable, {});
    await world.logIn();
    await world.restoreKeys();
    return world;
  }

  as(caller: string): CallOptions {
    if (caller === "nobody" || caller === "certificate") return {};
    return { metadata: { token: this.#tokens.get(caller) ?? "not.good" } };
  }

  clientOf(caller: string): GrpcClient {
    return caller === "certificate" ? this.#certified : this.client;
  }

  /** Makes a call as root and ignores errors. */
  async try<Q, R>(method: MethodDescriptor<Q, R>, request: Init<Q>): Promise<void> {
    await this.client.unary(method, request, this.as("root")).catch(() => {});
  }

  /** Reverts changes of users and roles. */
  async restoreUsers(): Promise<void> {
    await this.try(AuthService.userDelete, { name: "new" });
    await this.try(AuthService.roleDelete, { role: "new" });
    await this.try(AuthService.authEnable, {});
  }

  /** Must be called after anything that invalidates tokens. */
  async logIn(): Promise<void> {
    for (const name of ["root", ...Object.keys(users)]) {
      const answer = await this.client.unary(AuthService.authenticate, { name, password: name });
      this.#tokens.set(name, answer.token);
    }
  }

  /** Reverts changes of keys and leases. */
  async restoreKeys(): Promise<void> {
    for (const ID of Object.values(LEASES)) {
      await this.try(LeaseService.leaseGrant, { ID, TTL: 9000 });
    }
    const put = (key: string, lease: bigint) =>
      this.try(KVService.put, { key: bytes(key), value: bytes("v"), lease });
    await put("foreign", LEASES.foreign);
    await put("k", LEASES.own);
    await put("b", 0n);
  }
}
