// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// Random requests, encoded as other protobuf libraries may, go through each member of a mixed cluster.
// ENCODINGS_REQUESTS sets their number for each release of etcd, and ENCODINGS_SEED chooses others.

import { expect, test } from "vitest";
import {
  AuthService,
  KVService,
  MaintenanceService,
  TxnRequest,
} from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../../src/api/rpc-errors.ts";
import { isRange } from "../../../src/core/auth/index.ts";
import type { GrpcClient } from "../../support/harness/grpc-client.ts";
import { OtherEncodings } from "../../support/harness/other-encodings.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { genuineCommand, peerCommands } from "../../support/harness/server-command.ts";
import { call, type RandomCall, RandomRequests } from "../clients/random-requests.ts";
import { mixedCluster } from "../mixed-cluster.ts";

const REQUESTS = Number(process.env["ENCODINGS_REQUESTS"] ?? 1000);
const SEED = Number(process.env["ENCODINGS_SEED"] ?? 1);
const REQUESTS_PER_ROUND = 500;
const CONCURRENT = 100;
/** With more permissions in a role, etcd orders those of one key arbitrarily (docs/compatibility.md). */
const GRANTS_PER_ROUND_MAX = 12;
const DEVIATION_PERCENT = 20;
const [USERS, ROLES] = [
  ["u1", "u2"],
  ["r1", "r2"],
];
/** A member has exited or hangs, or could not decode a valid request. */
const FATAL_CODES: readonly number[] = [
  GrpcCode.unavailable,
  GrpcCode.deadlineExceeded,
  GrpcCode.internal,
];

function administration(random: SeededRandom, requests: RandomRequests): RandomCall {
  if (random.chance(50)) return requests.rightsChange(USERS, ROLES);
  const [name, role] = [random.pick(USERS), random.pick(ROLES)];
  return random.pick([
    call(AuthService.userAdd, { name, password: "p", options: { noPassword: random.chance(50) } }),
    call(AuthService.userChangePassword, { name, password: "q" }),
    call(AuthService.userDelete, { name }),
    call(AuthService.userGet, { name }),
    call(AuthService.roleAdd, { name: role }),
    call(AuthService.roleDelete, { role }),
    call(AuthService.roleList, {}),
    call(AuthService.authDisable, {}),
    call(MaintenanceService.alarm, {}),
  ]);
}

/**
 * Whether releases of etcd disagree on the request itself, in any encoding, or exit over it.
 * `older-releases.test.ts` has those.
 */
function dependsOnRelease({ method, request }: RandomCall): boolean {
  const message = method.request.encode(request);
  if (method.path === KVService.txn.path) return hasInvalidRange(TxnRequest.decode(message));
  if (method.path !== AuthService.roleGrantPermission.path) return false;
  const { perm } = AuthService.roleGrantPermission.request.decode(message);
  return perm !== undefined && !isRange(perm);
}

function hasInvalidRange({ success, failure }: TxnRequest, isNested = false): boolean {
  return [...success, ...failure].some(({ requestRange: range, requestTxn }) =>
    requestTxn
      ? hasInvalidRange(requestTxn, true)
      : range && (range.sortTarget > 4 || (!isNested && range.revision !== 0)),
  );
}

/** Reads make no entry. */
const READS = /\/(Range|HashKV|LeaseTimeToLive|LeaseLeases)$/;

function* callsOfRound(
  random: SeededRandom,
  requests: RandomRequests,
): Generator<RandomCall, never> {
  for (let grants = 0; ;) {
    const next = random.chance(10) ? administration(random, requests) : requests.next();
    const { path } = next.method;
    if (READS.test(path) || dependsOnRelease(next)) continue;
    if (path !== AuthService.roleGrantPermission.path || ++grants <= GRANTS_PER_ROUND_MAX)
      yield next;
  }
}

/** Resolves to whether the request has succeeded. */
async function send(
  client: GrpcClient,
  encodings: OtherEncodings,
  { method, request }: RandomCall,
): Promise<boolean> {
  const bytes = encodings.of(method.request.typeName, method.request.encode(request));
  try {
    await client.unary({ ...method, request: { ...method.request, encode: () => bytes } }, {});
    return true;
  } catch (cause) {
    if (!FATAL_CODES.includes((cause as { code: number }).code)) return false;
    throw new Error(`${method.path} ${Buffer.from(bytes).toString("hex")}`, { cause });
  }
}

test.for(peerCommands())(
  "$name and etcdx have the same state after requests in other encodings",
  { timeout: 120_000 + 20 * REQUESTS },
  async (etcd) => {
    const { cluster, clients, sameState } = await mixedCluster(etcd, [
      "--unsafe-no-fsync",
      "--log-level=error",
    ]);
    const random = new SeededRandom(SEED);
    const requests = new RandomRequests(random, 12);
    const isOlder = etcd.name !== genuineCommand()?.name;
    const sendToAny = (next: RandomCall): Promise<boolean> => {
      const client = random.pick(clients);
      return send(
        client,
        new OtherEncodings(random, DEVIATION_PERCENT, isOlder && client !== clients[0]),
        next,
      );
    };
    let succeeded = 0;
    for (let round = 0; round < REQUESTS / REQUESTS_PER_ROUND; round++) {
      await Promise.all(ROLES.map((role) => sendToAny(call(AuthService.roleDelete, { role }))));
      await Promise.all(ROLES.map((name) => sendToAny(call(AuthService.roleAdd, { name }))));
      const calls = callsOfRound(random, requests);
      for (let sent = 0; sent < REQUESTS_PER_ROUND; sent += CONCURRENT) {
        const results = Array.from({ length: CONCURRENT }, () => sendToAny(calls.next().value));
        succeeded += (await Promise.all(results)).filter(Boolean).length;
        const { header } = await clients[0].unary(KVService.put, { key: "last" });
        requests.revision = header?.revision ?? 0;
      }
      // The hash covers the history of the whole round.
      const { revision } = await sameState();
      expect(await sendToAny(call(KVService.compact, { revision, physical: true }))).toBe(true);
    }
    expect(succeeded).toBeGreaterThan(REQUESTS / 2);
    expect(cluster.processes.map(({ hasExited }) => hasExited)).toEqual([false, false, false]);
  },
);
