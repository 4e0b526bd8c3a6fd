// SPDX-License-Identifier: Apache-2.0

import type { Permission } from "../../../src/api/gen/authpb.ts";
import {
  AuthService,
  KVService,
  LeaseService,
  MaintenanceService,
  type RequestOp,
} from "../../../src/api/gen/etcdserverpb.ts";
import type { Init, MethodDescriptor } from "../../../src/api/message-codec.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);

const USERS = ["root", "u1", "u2", "u3", "ü4", "no password"];
const ROLES = ["root", "r1", "r2", "r3", "ré"];
const KEYS = ["a", "b", "c", "d", "e", "f", "g"];
const ENDS = ["", "", "\0", "c", "e", "z"];
const LEASES = [11n, 12n, 13n];
/** Concurrent calls, so that some overtake those that change their permissions. */
const AT_ONCE = 5;
/** In larger roles etcd orders permissions with the same key differently, see docs/compatibility.md. */
const PERMISSIONS_MAX = 12;

type Send = <Q, R>(method: MethodDescriptor<Q, R>, request: Init<Q>) => Promise<R | undefined>;

/** Records a history whose log starts at the first entry, in `dataDir`; stops the server. */
export async function recordAuthHistory(
  command: ServerCommand,
  dataDir: string,
  seed: number,
  calls: number,
): Promise<number> {
  const args = ["--bcrypt-cost=4", "--max-wals=0"];
  const server = await ServerProcess.start(command, { dataDir, args });
  const client = new GrpcClient(server.endpoint);
  try {
    return await writeAuthHistory(client, seed, calls);
  } finally {
    client.close();
    await server.kill("SIGTERM");
  }
}

/**
 * Changes users, roles and keys at random, as various users concurrently: many calls are refused,
 * by the API or when their entry is applied. Finally authentication is enabled, and root's password
 * is "root". Returns the hash of the key space.
 */
export function writeAuthHistory(client: GrpcClient, seed: number, calls: number): Promise<number> {
  return new AuthHistory(client, seed).write(calls);
}

class AuthHistory {
  readonly #client: GrpcClient;
  readonly #random: SeededRandom;
  readonly #tokens = new Map<string, string>();
  #rootGrants = 0;

  constructor(client: GrpcClient, seed: number) {
    this.#client = client;
    this.#random = new SeededRandom(seed);
  }

  async write(calls: number): Promise<number> {
    await this.#setUp();
    for (let done = 0; done < calls; done += AT_ONCE) {
      if (done % (AT_ONCE * 8) === 0) await this.#logIn();
      await Promise.all(Array.from({ length: AT_ONCE }, () => this.#one()));
    }
    await this.#logIn();
    await this.#setUp();
    await this.#logIn();
    const metadata = { token: this.#tokens.get("root") ?? "" };
    const { hash } = await this.#client.unary(MaintenanceService.hashKV, {}, { metadata });
    return hash;
  }

  /** Afterwards root can log in and authentication is enabled, whatever happened before. */
  async #setUp(): Promise<void> {
    const send = this.#as("root");
    await send(AuthService.userAdd, { name: "root", password: "root" });
    await send(AuthService.userGrantRole, { user: "root", role: "root" });
    for (const ID of LEASES) await send(LeaseService.leaseGrant, { ID, TTL: 9000 });
    await send(AuthService.authEnable, {});
  }

  async #logIn(): Promise<void> {
    for (const name of USERS) {
      const answer = this.#client.unary(AuthService.authenticate, { name, password: name });
      const token = await answer.then(
        (given) => given.token,
        () => undefined,
      );
      if (token !== undefined) this.#tokens.set(name, token);
    }
  }

  #as(user: string): Send {
    const token = this.#tokens.get(user);
    const options = token === undefined ? {} : { metadata: { token } };
    // Refused calls belong to the history, too.
    return (method, request) => this.#client.unary(method, request, options).catch(() => undefined);
  }

  #pick<T>(from: readonly T[]): T {
    return from[this.#random.intBelow(from.length)] as T;
  }

  #one(): Promise<unknown> {
    const manages = this.#random.intBelow(3) > 0;
    const send = this.#as(manages ? "root" : this.#pick(USERS));
    return this.#random.intBelow(2) === 0 ? this.#manage(send) : this.#use(send);
  }

  #manage(send: Send): Promise<unknown> {
    const name = this.#pick(USERS);
    const role = this.#pick(ROLES);
    const key = bytes(this.#pick(["", ...KEYS, ...KEYS]));
    const rangeEnd = bytes(this.#pick(ENDS));
    switch (this.#random.intBelow(17)) {
      case 0:
        return send(AuthService.authDisable, {});
      case 1:
      case 2:
        return send(AuthService.authEnable, {});
      case 3:
      case 4:
        return send(AuthService.userAdd, {
          name,
          password: name,
          options: { noPassword: name === "no password" },
        });
      case 5:
        return send(AuthService.userDelete, { name });
      case 6:
        return send(AuthService.userChangePassword, { name, password: name });
      case 7:
        return send(AuthService.userGrantRole, { user: name, role });
      case 8:
        return send(AuthService.userGrantRole, { user: name, role });
      case 9:
        return send(AuthService.userRevokeRole, { name, role });
      case 10:
      case 11:
        return send(AuthService.roleAdd, { name: role });
      case 12:
        return send(AuthService.roleDelete, { role });
      case 13:
      case 14:
      case 15: {
        const permType = this.#pick([0, 1, 2] as const);
        return this.#grant(send, role, { permType, key, rangeEnd });
      }
      default:
        return send(AuthService.roleRevokePermission, { role, key, rangeEnd });
    }
  }

  async #grant(send: Send, name: string, perm: Permission): Promise<unknown> {
    // etcd does not list the stored permissions of this role.
    if (name === "root" && ++this.#rootGrants > PERMISSIONS_MAX) return undefined;
    const role = await this.#as("root")(AuthService.roleGet, { role: name });
    if (role === undefined) return undefined;
    const [first] = role.perm;
    return first !== undefined && role.perm.length + AT_ONCE > PERMISSIONS_MAX
      ? send(AuthService.roleRevokePermission, {
          role: name,
          key: first.key,
          rangeEnd: first.rangeEnd,
        })
      : send(AuthService.roleGrantPermission, { name, perm });
  }

  #use(send: Send): Promise<unknown> {
    const key = bytes(this.#pick(KEYS));
    switch (this.#random.intBelow(10)) {
      case 0:
        return send(LeaseService.leaseGrant, { ID: this.#pick(LEASES), TTL: 9000 });
      case 1:
        return send(LeaseService.leaseRevoke, { ID: this.#pick(LEASES) });
      case 2:
        return send(MaintenanceService.alarm, {
          action: this.#pick([0, 1, 2] as const),
          memberID: 5n,
          // Other alarms would forbid writes.
          alarm: 0,
        });
      case 3:
      case 4:
      case 5: {
        const compare = [
          { key, target: 0 as const, version: 0, result: this.#pick([0, 1] as const) },
        ];
        return send(KVService.txn, {
          compare,
          success: [this.#operation(1)],
          failure: [this.#operation(1)],
        });
      }
      case 6: {
        const deletion = this.#operation(0).requestDeleteRange ?? { key };
        return send(KVService.deleteRange, deletion);
      }
      default:
        return send(KVService.put, this.#put());
    }
  }

  #put() {
    return {
      key: bytes(this.#pick(KEYS)),
      value: bytes(String(this.#random.intBelow(1000))),
      lease: this.#pick([0n, 0n, ...LEASES]),
      prevKv: this.#random.intBelow(3) === 0,
    };
  }

  #operation(depth: number): Init<RequestOp> {
    const key = bytes(this.#pick(KEYS));
    const rangeEnd = bytes(this.#pick(ENDS));
    switch (this.#random.intBelow(depth > 0 ? 4 : 3)) {
      case 0:
        return { requestRange: { key, rangeEnd } };
      case 1:
        return { requestPut: this.#put() };
      case 2:
        return { requestDeleteRange: { key, rangeEnd, prevKv: this.#random.intBelow(2) === 0 } };
      default:
        return { requestTxn: { success: [this.#operation(depth - 1)], failure: [] } };
    }
  }
}
