// SPDX-License-Identifier: Apache-2.0

import { Permission_Type } from "../../api/gen/authpb.ts";
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  AuthService as Auth,
  ClusterService as Cluster,
  DowngradeRequest_DowngradeAction,
  KVService as Kv,
  LeaseService as Lease,
  MaintenanceService as Maintenance,
  MemberAddResponse,
} from "../../api/gen/etcdserverpb.ts";
import type { MethodDescriptor } from "../../api/message-codec.ts";
import { idField, keyFields, type Operation, textField } from "../../core/audit/index.ts";
import type { MvccStore } from "../../core/mvcc/index.ts";
import {
  deleteSubject,
  type IsAudited,
  leaseEndSubject,
  leaseField,
  putSubject,
  readSubject,
  TxnSubject,
} from "./key-subjects.ts";
import { oneLine, opField, type Subject } from "./subject.ts";

/** Describes a request; throws a `WireError` if it is malformed. */
export type Describe = (message: Uint8Array) => Subject;
type Row = readonly [path: string, describe: Describe];

export interface SubjectSources {
  readonly store: Pick<MvccStore, "listOfLease">;
  readonly isAudited: IsAudited;
  readonly isUser: (name: string) => boolean;
}

function row<Q, R>(method: MethodDescriptor<Q, R>, describe: (request: Q) => Subject): Row {
  return [method.path, (message) => describe(method.request.decode(message))];
}

/** A change with one line. */
function change<Q, R>(
  method: MethodDescriptor<Q, R>,
  op: Operation,
  fields: (request: Q) => string = () => "",
): Row {
  return row(method, (request) => oneLine("write", op, fields(request)));
}

const user = (name: string): string => textField("target_user", name);
const role = (name: string): string => textField("role", name);
const member = (id: bigint): string => idField("target_member", id);
/** A URL may contain a password. */
const peerUrls = (urls: readonly string[]): string =>
  textField("peer_urls", urls.map((url) => url.slice(url.lastIndexOf("@") + 1)).join(","));

function enumField(name: string, values: Readonly<Record<string, number>>, value: number): string {
  const word = Object.keys(values).find((each) => values[each] === value);
  return textField(name, word?.toLowerCase() ?? String(value));
}

function keyRows({ store, isAudited }: SubjectSources): Row[] {
  return [
    row(Kv.put, putSubject),
    row(Kv.deleteRange, deleteSubject),
    row(Kv.txn, (txn) => new TxnSubject(txn, isAudited)),
    row(Kv.range, (range) => readSubject("get", range, isAudited)),
    row(Kv.rangeStream, (range) => readSubject("get", range, isAudited)),
    change(Kv.compact, "compact", ({ revision }) => `,"compact_revision":${revision}`),
    row(Lease.leaseRevoke, ({ ID }) => leaseEndSubject("lease.revoke", ID, store)),
    row(Lease.leaseKeepAlive, ({ ID }) => oneLine("other", "lease.keep-alive", leaseField(ID))),
    row(Lease.leaseGrant, ({ ID, TTL }) => ({
      kind: "write",
      lines: ({ applied }) => {
        const { id, ttl } = applied?.kind === "leaseGrant" ? applied : { id: ID, ttl: TTL };
        return [`${opField("lease.grant")}${id === 0n ? "" : leaseField(id)},"ttl":${ttl}`];
      },
    })),
  ];
}

function authRows({ isUser }: SubjectSources): Row[] {
  return [
    row(Auth.authenticate, ({ name }) => ({
      ...oneLine("write", "login"),
      // Renewals need a token.
      isEssential: true,
      // Any other name may be a password in the wrong field.
      user: isUser(name) ? name : "",
    })),
    change(Auth.authEnable, "auth.enable"),
    change(Auth.authDisable, "auth.disable"),
    change(Auth.userAdd, "user.add", ({ name }) => user(name)),
    change(Auth.userDelete, "user.delete", ({ name }) => user(name)),
    change(Auth.userChangePassword, "user.passwd", ({ name }) => user(name)),
    change(Auth.userGrantRole, "user.grant-role", (it) => user(it.user) + role(it.role)),
    change(Auth.userRevokeRole, "user.revoke-role", (it) => user(it.name) + role(it.role)),
    change(Auth.roleAdd, "role.add", ({ name }) => role(name)),
    change(Auth.roleDelete, "role.delete", (it) => role(it.role)),
    change(Auth.roleGrantPermission, "role.grant-permission", ({ name, perm }) =>
      perm === undefined
        ? role(name)
        : role(name) + enumField("permission", Permission_Type, perm.permType) + keyFields(perm),
    ),
    change(
      Auth.roleRevokePermission,
      "role.revoke-permission",
      (it) => role(it.role) + keyFields(it),
    ),
  ];
}

function clusterRows(): Row[] {
  return [
    row(Cluster.memberAdd, ({ peerURLs, isLearner }) => {
      const line = `${opField("member.add")}${peerUrls(peerURLs)},"learner":${isLearner}`;
      return {
        kind: "write",
        lines: ({ response }) => {
          const added = response && MemberAddResponse.decode(response).member;
          return [added === undefined ? line : line + member(added.ID)];
        },
      };
    }),
    change(Cluster.memberRemove, "member.remove", ({ ID }) => member(ID)),
    change(Cluster.memberUpdate, "member.update", (it) => member(it.ID) + peerUrls(it.peerURLs)),
    change(Cluster.memberPromote, "member.promote", ({ ID }) => member(ID)),
    change(Maintenance.snapshot, "snapshot"),
    change(Maintenance.defragment, "defrag"),
    change(Maintenance.moveLeader, "move-leader", ({ targetID }) => member(targetID)),
    change(
      Maintenance.downgrade,
      "downgrade",
      ({ action, version }) =>
        enumField("action", DowngradeRequest_DowngradeAction, action) +
        textField("version", version),
    ),
    row(Maintenance.alarm, ({ action, alarm, memberID }) => {
      const what = enumField("action", AlarmRequest_AlarmAction, action);
      if (action === AlarmRequest_AlarmAction.GET) return oneLine("other", "alarm", what);
      return oneLine(
        "write",
        "alarm",
        what + enumField("alarm", AlarmType, alarm) + member(memberID),
      );
    }),
  ];
}

/** By gRPC path. Other methods change nothing and return no values. */
export function subjectTable(sources: SubjectSources): ReadonlyMap<string, Describe> {
  return new Map([...keyRows(sources), ...authRows(sources), ...clusterRows()]);
}

/** A call of another method, or one whose request is not known. */
export function callSubject(path: string): Subject {
  if (path === Maintenance.snapshot.path) return oneLine("write", "snapshot");
  return oneLine("other", "call", textField("method", path));
}
