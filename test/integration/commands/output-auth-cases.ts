// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../../src/api/gen/etcdserverpb.ts";
import type { OutputCase } from "./output-case.ts";

const header = {
  clusterId: 0xcdf818194e3a8c32n,
  memberId: 0x8e9e05c52164694dn,
  revision: 4_711,
  raftTerm: 9,
};
const bytes = (text: string): Uint8Array => Buffer.from(text, "latin1");

const perm = [
  { permType: 2, key: bytes("one") },
  { permType: 0, key: bytes("a"), rangeEnd: bytes("b") },
  { permType: 1, key: bytes("from"), rangeEnd: bytes("\0") },
  { permType: 0, key: bytes("\xff<&>\n"), rangeEnd: bytes("\xff\xff") },
  { permType: 2, rangeEnd: bytes("\0") },
] as const;

/** Answers about users and roles. */
export const authKinds: readonly OutputCase[] = [
  {
    name: "auth-status",
    words: ["auth", "status"],
    prepare: (server) =>
      server.answer(AuthService.authStatus, { header, enabled: true, authRevision: 12 }),
  },
  {
    name: "user-add",
    words: ["user", "add", "ann:p:w"],
    prepare: (server) => server.answer(AuthService.userAdd, { header }),
  },
  {
    name: "user-get",
    words: ["user", "get", "ann"],
    prepare: (server) => server.answer(AuthService.userGet, { header, roles: ["r 1", "<r>"] }),
  },
  {
    name: "user-get-no-roles",
    words: ["user", "get", "ann"],
    prepare: (server) => server.answer(AuthService.userGet, {}),
  },
  {
    name: "user-list",
    words: ["user", "list"],
    prepare: (server) => server.answer(AuthService.userList, { header, users: ["ann", "ü"] }),
  },
  {
    name: "role-get",
    words: ["role", "get", "reader"],
    prepare: (server) => server.answer(AuthService.roleGet, { header, perm: [...perm] }),
  },
  {
    name: "role-get-root",
    words: ["role", "get", "root"],
    prepare: (server) => server.answer(AuthService.roleGet, { header }),
  },
  {
    name: "role-list",
    words: ["role", "list"],
    prepare: (server) => server.answer(AuthService.roleList, { header, roles: ["reader"] }),
  },
  {
    name: "role-revoke-permission",
    words: ["role", "revoke-permission", "reader", "a", "b"],
    prepare: (server) => server.answer(AuthService.roleRevokePermission, { header }),
  },
];
