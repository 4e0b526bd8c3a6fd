// SPDX-License-Identifier: Apache-2.0

import {
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  type RequestOp,
  type TxnRequest,
} from "../../../../src/api/gen/etcdserverpb.ts";
import { ElectionService } from "../../../../src/api/gen/v3electionpb.ts";
import { LockService } from "../../../../src/api/gen/v3lockpb.ts";
import type { Init, MethodDescriptor } from "../../../../src/api/message-codec.ts";
import { bytes, LEASES } from "./world.ts";

/** One call of the matrix: unary, or a stream of which only the first answer matters. */
export interface MatrixCall {
  readonly name: string;
  readonly method: MethodDescriptor<never, unknown>;
  readonly request: object;
}

function call<Q, R>(name: string, method: MethodDescriptor<Q, R>, request: Init<Q>): MatrixCall {
  // This function's signature has checked that method and request match.
  return { name, method: method as MethodDescriptor<never, unknown>, request: request as object };
}

const key = bytes("k");
const value = bytes("w");
const rangeEnd = bytes("t");
const openEnd = bytes("\0");
const UNKNOWN_MEMBER = 77n;

const keys: readonly (readonly [
  name: string,
  range: { key: Uint8Array; rangeEnd?: Uint8Array },
])[] = [
  ["one key", { key }],
  ["a range", { key: bytes("a"), rangeEnd }],
  ["an open end", { key, rangeEnd: openEnd }],
  ["every key", { key: openEnd, rangeEnd: openEnd }],
];

/** Operations of every kind; each is also tested within a transaction. */
const operations: readonly (readonly [name: string, operation: Init<RequestOp>])[] = [
  ["put", { requestPut: { key, value } }],
  ["put with the previous value", { requestPut: { key, value, prevKv: true } }],
  ["put with a lease", { requestPut: { key, value, lease: LEASES.empty } }],
  ["put with a lease of a foreign key", { requestPut: { key, value, lease: LEASES.foreign } }],
  ["put that keeps value and lease", { requestPut: { key, ignoreValue: true, ignoreLease: true } }],
  ...keys.map(([name, range]) => [`range of ${name}`, { requestRange: range }] as const),
  ["count", { requestRange: { ...keys[1]?.[1], countOnly: true } }],
  ["delete", { requestDeleteRange: { key } }],
  ["delete with the previous value", { requestDeleteRange: { key, prevKv: true } }],
  ["delete of a range", { requestDeleteRange: { key: bytes("a"), rangeEnd } }],
];

function plain([name, operation]: (typeof operations)[number]): MatrixCall {
  const { requestPut, requestRange, requestDeleteRange } = operation;
  if (requestPut !== undefined) return call(name, KVService.put, requestPut);
  if (requestRange !== undefined) return call(name, KVService.range, requestRange);
  return call(name, KVService.deleteRange, requestDeleteRange ?? {});
}

const EXISTS = [{ key, target: 0, result: 1, version: 0 }] as const;

const forms: readonly (readonly [name: string, txn: (op: Init<RequestOp>) => Init<TxnRequest>])[] =
  [
    ["in a txn", (operation) => ({ success: [operation] })],
    ["in the branch not taken", (operation) => ({ failure: [operation] })],
    [
      "two levels deep",
      (operation) => ({
        success: [{ requestTxn: { success: [{ requestTxn: { failure: [operation] } }] } }],
      }),
    ],
  ];

const auth: readonly MatrixCall[] = [
  call("enable", AuthService.authEnable, {}),
  call("disable", AuthService.authDisable, {}),
  call("status", AuthService.authStatus, {}),
  call("log in", AuthService.authenticate, { name: "reader", password: "reader" }),
  call("log in with a wrong password", AuthService.authenticate, { name: "reader", password: "x" }),
  call("log in as nobody", AuthService.authenticate, { name: "x", password: "x" }),
  call("add a user", AuthService.userAdd, { name: "new", password: "new" }),
  call("get a user", AuthService.userGet, { name: "reader" }),
  call("get an unknown user", AuthService.userGet, { name: "x" }),
  call("list users", AuthService.userList, {}),
  call("delete a user", AuthService.userDelete, { name: "new" }),
  call("delete root", AuthService.userDelete, { name: "root" }),
  call("change a password", AuthService.userChangePassword, { name: "reader", password: "reader" }),
  call("grant a role", AuthService.userGrantRole, { user: "reader", role: "reader" }),
  call("grant an unknown role", AuthService.userGrantRole, { user: "reader", role: "x" }),
  call("revoke a role", AuthService.userRevokeRole, { name: "reader", role: "writer" }),
  call("add a role", AuthService.roleAdd, { name: "new" }),
  call("get a role", AuthService.roleGet, { role: "reader" }),
  call("get the role root", AuthService.roleGet, { role: "root" }),
  call("list roles", AuthService.roleList, {}),
  call("delete a role", AuthService.roleDelete, { role: "new" }),
  call("grant a permission", AuthService.roleGrantPermission, { name: "reader", perm: { key } }),
  call("grant nothing", AuthService.roleGrantPermission, { name: "reader" }),
  call("revoke a permission", AuthService.roleRevokePermission, { role: "reader", key: value }),
];

const leases: readonly MatrixCall[] = [
  call("grant a lease", LeaseService.leaseGrant, { TTL: 9000 }),
  call("grant a lease that exists", LeaseService.leaseGrant, { ID: LEASES.own, TTL: 9000 }),
  ...Object.entries(LEASES).flatMap(([name, ID]) => [
    call(`keep alive, ${name}`, LeaseService.leaseKeepAlive, { ID }),
    call(`time to live, ${name}`, LeaseService.leaseTimeToLive, { ID }),
    call(`keys of a lease, ${name}`, LeaseService.leaseTimeToLive, { ID, keys: true }),
    call(`revoke a lease, ${name}`, LeaseService.leaseRevoke, { ID }),
  ]),
  call("keys of an unknown lease", LeaseService.leaseTimeToLive, { ID: 9n, keys: true }),
  call("keep alive, unknown", LeaseService.leaseKeepAlive, { ID: 9n }),
  call("revoke a lease, unknown", LeaseService.leaseRevoke, { ID: 9n }),
  call("list leases", LeaseService.leaseLeases, {}),
];

const others: readonly MatrixCall[] = [
  call("add a member", ClusterService.memberAdd, { peerURLs: ["not a URL"] }),
  call("remove a member", ClusterService.memberRemove, { ID: UNKNOWN_MEMBER }),
  call("update a member", ClusterService.memberUpdate, {
    ID: UNKNOWN_MEMBER,
    peerURLs: ["http://a:1"],
  }),
  call("promote a member", ClusterService.memberPromote, { ID: UNKNOWN_MEMBER }),
  call("list members", ClusterService.memberList, {}),
  call("list members, linearizable", ClusterService.memberList, { linearizable: true }),
  call("alarms", MaintenanceService.alarm, { action: 0 }),
  call("take an alarm away", MaintenanceService.alarm, { action: 2, alarm: 1 }),
  call("status of a member", MaintenanceService.status, {}),
  call("defragment", MaintenanceService.defragment, {}),
  call("hash", MaintenanceService.hash, {}),
  call("hash of keys", MaintenanceService.hashKV, {}),
  call("snapshot", MaintenanceService.snapshot, {}),
  call("move the leader", MaintenanceService.moveLeader, { targetID: UNKNOWN_MEMBER }),
  call("downgrade", MaintenanceService.downgrade, { action: 0, version: "x" }),
];

/** All use the same lease, so that no caller waits for another. */
const lease = LEASES.empty;
const name = bytes("e");
const leader = { name, key: bytes("e/66"), rev: 1, lease };

const coordination: readonly MatrixCall[] = [
  call("campaign", ElectionService.campaign, { name, lease, value }),
  call("leader", ElectionService.leader, { name }),
  call("observe", ElectionService.observe, { name }),
  call("proclaim as who leads no more", ElectionService.proclaim, { leader, value }),
  call("proclaim as nobody", ElectionService.proclaim, { value }),
  call("resign as who leads no more", ElectionService.resign, { leader }),
  call("lock", LockService.lock, { name: bytes("l"), lease }),
  call("unlock", LockService.unlock, { key: bytes("l/66") }),
];

/** All calls of the matrix. */
export const calls: readonly MatrixCall[] = [
  ...operations.map(plain),
  call("range without a key", KVService.range, {}),
  call("serializable range", KVService.range, { key, serializable: true }),
  ...keys.map(([name, range]) => call(`range stream of ${name}`, KVService.rangeStream, range)),
  ...forms.flatMap(([form, txn]) =>
    operations.map(([name, operation]) => call(`${name}, ${form}`, KVService.txn, txn(operation))),
  ),
  call("compare alone", KVService.txn, { compare: EXISTS }),
  call("compare of a range", KVService.txn, { compare: [{ ...EXISTS[0], rangeEnd: openEnd }] }),
  call("serializable txn", KVService.txn, {
    success: [{ requestRange: { key, serializable: true } }],
  }),
  call("compact", KVService.compact, { revision: 1 }),
  ...auth,
  ...leases,
  ...others,
  ...coordination,
];
