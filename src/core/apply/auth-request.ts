// SPDX-License-Identifier: Apache-2.0

import {
  AuthDisableRequest,
  AuthEnableRequest,
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGetRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleListRequest,
  AuthRoleRevokePermissionRequest,
  AuthStatusRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserDeleteRequest,
  AuthUserGetRequest,
  AuthUserGrantRoleRequest,
  AuthUserListRequest,
  AuthUserRevokeRoleRequest,
  InternalAuthenticateRequest,
} from "../../api/gen/etcdserverpb.ts";
import type { MessageCodec } from "../../api/message-codec.ts";
import type { WireReader } from "../../base/wire-reader.ts";

/**
 * Requests about users and roles in the log: the fields of `InternalRaftRequest` and their codecs.
 */
const rows = {
  authEnable: [1000, AuthEnableRequest],
  authDisable: [1011, AuthDisableRequest],
  authenticate: [1012, InternalAuthenticateRequest],
  authStatus: [1013, AuthStatusRequest],
  authUserAdd: [1100, AuthUserAddRequest],
  authUserDelete: [1101, AuthUserDeleteRequest],
  authUserGet: [1102, AuthUserGetRequest],
  authUserChangePassword: [1103, AuthUserChangePasswordRequest],
  authUserGrantRole: [1104, AuthUserGrantRoleRequest],
  authUserRevokeRole: [1105, AuthUserRevokeRoleRequest],
  authUserList: [1106, AuthUserListRequest],
  authRoleList: [1107, AuthRoleListRequest],
  authRoleAdd: [1200, AuthRoleAddRequest],
  authRoleDelete: [1201, AuthRoleDeleteRequest],
  authRoleGet: [1202, AuthRoleGetRequest],
  authRoleGrantPermission: [1203, AuthRoleGrantPermissionRequest],
  authRoleRevokePermission: [1204, AuthRoleRevokePermissionRequest],
} as const;

type Rows = typeof rows;
export type AuthRequestKind = keyof Rows;

/** A request about users, roles or authentication itself. */
export type AuthRequest = {
  [K in AuthRequestKind]: {
    readonly kind: K;
    readonly message: ReturnType<Rows[K][1]["decode"]>;
  };
}[AuthRequestKind];

const kinds = Object.keys(rows) as AuthRequestKind[];

export const authFields = Object.fromEntries(
  kinds.map((kind) => [kind, rows[kind][0]]),
) as Readonly<Record<AuthRequestKind, number>>;

export const authCodecs = Object.fromEntries(
  kinds.map((kind) => [kind, rows[kind][1]]),
) as Readonly<Record<AuthRequestKind, MessageCodec<object>>>;

const kindsByField = new Map<number, AuthRequestKind>(kinds.map((kind) => [rows[kind][0], kind]));

/** Reads the message of a field; undefined if the field is not one of these. */
export function readAuthRequest(field: number, body: WireReader): AuthRequest | undefined {
  const kind = kindsByField.get(field);
  if (kind === undefined) return undefined;
  // Kind and message come from the same row.
  return { kind, message: rows[kind][1].read(body) } as AuthRequest;
}
