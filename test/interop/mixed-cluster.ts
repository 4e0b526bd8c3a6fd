// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished } from "vitest";
import {
  AuthService,
  KVService,
  LeaseService,
  MaintenanceService,
} from "../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../support/harness/cluster.ts";
import { type CallOptions, GrpcClient } from "../support/harness/grpc-client.ts";
import { etcdxCommand, type ServerCommand } from "../support/harness/server-command.ts";
import { tempDir } from "../support/harness/temp-dir.ts";

export const PASSWORD = "p";
const EVERYTHING = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

/** One member of etcdx at position 0, and two of etcd, with a client for each, until the test ends. */
export async function mixedCluster(etcd: ServerCommand, flags: readonly string[] = []) {
  const args = ["--bcrypt-cost=4", ...flags];
  const cluster = await TestCluster.start([etcdxCommand(), etcd, etcd], tempDir(), { args });
  onTestFinished(() => cluster.dispose());
  const connect = (at: number): GrpcClient => {
    const client = new GrpcClient(cluster.endpoints[at] ?? "");
    onTestFinished(() => client.close());
    return client;
  };
  const clients = [connect(0), connect(1), connect(2)] as const;
  /** Returns the state, which must be the same on all members. No write may be under way. */
  const sameState = async (user?: string) => {
    const own = await cluster.ask(0, (client) => stateAt(client, user));
    for (const at of [1, 2])
      expect(await cluster.ask(at, (client) => stateAt(client, user))).toEqual(own);
    return own;
  };
  return { cluster, clients, sameState };
}

/** Keys, hash, leases, users and roles. The first read waits for all earlier writes. */
async function stateAt(client: GrpcClient, user: string | undefined) {
  // The simple tokens of etcd 3.5.0 differ from those of later releases.
  const options = user === undefined ? {} : await logIn(client, user);
  const ask: GrpcClient["unary"] = (method, request) => client.unary(method, request, options);
  const { kvs, header } = await ask(KVService.range, EVERYTHING);
  const { hash, compactRevision } = await ask(MaintenanceService.hashKV, {});
  const leases = new Map<bigint, unknown>();
  for (const { ID } of (await ask(LeaseService.leaseLeases, {})).leases) {
    const { keys, grantedTTL } = await ask(LeaseService.leaseTimeToLive, { ID, keys: true });
    leases.set(ID, [grantedTTL, keys.map(String).sort()]);
  }
  const [users, roles] = [new Map<string, unknown>(), new Map<string, unknown>()];
  for (const name of (await ask(AuthService.userList, {})).users)
    users.set(name, (await ask(AuthService.userGet, { name })).roles);
  for (const role of (await ask(AuthService.roleList, {})).roles)
    roles.set(role, (await ask(AuthService.roleGet, { role })).perm);
  const { authRevision } = await ask(AuthService.authStatus, {});
  return {
    kvs,
    revision: header?.revision ?? 0,
    hash,
    compactRevision,
    leases,
    users,
    roles,
    authRevision,
  };
}

export async function logIn(client: GrpcClient, name: string): Promise<CallOptions> {
  const { token } = await client.unary(AuthService.authenticate, { name, password: PASSWORD });
  return { metadata: { token } };
}
