// SPDX-License-Identifier: Apache-2.0
//
// The data in `stores/`, and what a member returns of it.

import { createHash } from "node:crypto";
import {
  AuthService,
  KVService,
  LeaseService,
  MaintenanceService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { KeyValue } from "../../../src/api/gen/mvccpb.ts";
import type { GrpcClient } from "../../support/harness/grpc-client.ts";

const ROOT = { name: "root", password: "secret" };
const WITHOUT_AUTH = "0.1.0-1";
const LEASE = 7n;
const COMPACTED = 40;
const VALUE_BYTES = [0, 10, 300, 1500, 9000];

/** Some are longer than a key of LMDB. */
const keyOf = (at: number): Buffer =>
  Buffer.from(`key/${at}`.padEnd(at % 10 === 3 ? 3000 : 0, "k"));

async function change(client: GrpcClient, from: number, to: number): Promise<void> {
  for (let at = from; at < to; at++) {
    const key = keyOf((at * 7) % 41);
    const value = Buffer.alloc(VALUE_BYTES[at % VALUE_BYTES.length] ?? 0, `${at},`);
    if (at % 9 === 8) await client.unary(KVService.deleteRange, { key });
    else await client.unary(KVService.put, { key, value, lease: at % 4 === 0 ? LEASE : 0n });
  }
}

export async function writeHistory(client: GrpcClient): Promise<void> {
  await client.unary(LeaseService.leaseGrant, { ID: LEASE, TTL: 1_000_000 });
  await change(client, 0, 90);
  await client.unary(KVService.compact, { revision: COMPACTED, physical: true });
}

export async function writeRest(client: GrpcClient, release: string): Promise<void> {
  await change(client, 90, 120);
  if (release === WITHOUT_AUTH) return;
  await client.unary(AuthService.userAdd, ROOT);
  await client.unary(AuthService.roleAdd, { name: "root" });
  await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
  await client.unary(AuthService.authEnable, {});
}

const digest = (parts: readonly Uint8Array[]): string =>
  createHash("sha256").update(Buffer.concat(parts)).digest("hex");

/** The responses about keys, history and leases, to the user root; the long ones as hashes. */
export async function contentsOf(client: GrpcClient, release: string) {
  const login = release !== WITHOUT_AUTH && (await client.unary(AuthService.authenticate, ROOT));
  const call = login ? { metadata: { token: login.token } } : {};
  const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
  const pairsAt = async (revision: number) => {
    const { count, kvs } = await client.unary(KVService.range, { ...all, revision }, call);
    return { count, kvs: digest(kvs.map((pair) => KeyValue.encode(pair))) };
  };
  const lease = await client.unary(LeaseService.leaseTimeToLive, { ID: LEASE, keys: true }, call);
  const { hash, compactRevision } = await client.unary(MaintenanceService.hashKV, {}, call);
  return {
    pairs: [await pairsAt(COMPACTED), await pairsAt(70), await pairsAt(0)],
    leased: digest(lease.keys.toSorted(Buffer.compare)),
    hash,
    compactRevision,
  };
}
