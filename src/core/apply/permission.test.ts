// SPDX-License-Identifier: Apache-2.0

import { beforeEach, expect, test, vi } from "vitest";
import {
  AuthRoleGrantPermissionRequest,
  AuthUserAddRequest,
  Compare,
  DeleteRangeRequest,
  LeaseGrantRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from "../../api/gen/etcdserverpb.ts";
import { openMemoryBackend } from "../backend/index.ts";
import { ClusterMembership } from "../membership/index.ts";
import { MvccStore } from "../mvcc/index.ts";
import { Applier, type ApplyResult, type Request } from "./index.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);
const put = (key: string, more: Partial<PutRequest> = {}): Request => ({
  kind: "put",
  put: PutRequest.create({ key: bytes(key), ...more }),
});

let applier: Applier;
let store: MvccStore;

/** "ann" may read and write "both", read "r", write "w". */
beforeEach(() => {
  const backend = openMemoryBackend();
  store = new MvccStore(backend);
  applier = new Applier(store, backend, new ClusterMembership(backend));
  const { users, roles } = applier.auth;
  for (const name of ["root", "ann"]) {
    users.add(AuthUserAddRequest.create({ name }));
    roles.add(name);
    users.grantRole(name, name);
  }
  for (const [key, permType] of [
    ["both", 2],
    ["r", 0],
    ["w", 1],
  ] as const) {
    const perm = { key: bytes(key), permType, rangeEnd: bytes("") };
    roles.grantPermission(AuthRoleGrantPermissionRequest.create({ name: "ann", perm }));
  }
  for (const ID of [1n, 2n])
    as("root", { kind: "leaseGrant", grant: LeaseGrantRequest.create({ ID, TTL: 60 }) });
  as("root", put("other", { lease: 1n }));
  applier.auth.enable();
});

function as(username: string, request: Request): ApplyResult {
  const caller = { username, authRevision: applier.auth.revision };
  return applier.apply(request, 0, { caller, index: 7 });
}

function refusal(username: string, request: Request): string | undefined {
  const before = store.currentRevision;
  const result = as(username, request);
  if (result.kind !== "error") return undefined;
  expect(store.currentRevision).toBe(before);
  return result.error;
}

const DENIED = "permissionDenied";

test("puts need the right to write, and to read for the previous pair", () => {
  expect(refusal("ann", put("w"))).toBeUndefined();
  expect(refusal("ann", put("r"))).toBe(DENIED);
  expect(refusal("ann", put("w", { prevKv: true }))).toBe(DENIED);
  expect(refusal("ann", put("both", { prevKv: true }))).toBeUndefined();
});

test("who attaches a key to a lease must be able to write all that it has", () => {
  expect(refusal("ann", put("w", { lease: 1n }))).toBe(DENIED);
  expect(refusal("ann", put("w", { lease: 2n }))).toBeUndefined();
  expect(refusal("ann", { kind: "leaseRevoke", id: 1n })).toBe(DENIED);
  expect(refusal("ann", { kind: "leaseRevoke", id: 2n })).toBeUndefined();
  expect(refusal("root", put("w", { lease: 1n }))).toBeUndefined();
});

test("of a lease, one key per permitted range is read, and a key between them is found", () => {
  for (const prefix of ["a", "c"]) {
    const perm = { key: bytes(`${prefix}/`), rangeEnd: bytes(`${prefix}0`), permType: 1 } as const;
    applier.auth.roles.grantPermission(
      AuthRoleGrantPermissionRequest.create({ name: "ann", perm }),
    );
    for (let at = 0; at < 50; at++) as("root", put(`${prefix}/${at}`, { lease: 2n }));
  }
  const revoke: Request = { kind: "leaseRevoke", id: 2n };
  for (const denied of ["a", "a0", "b", "c0", "w\0"]) {
    as("root", put(denied, { lease: 2n }));
    expect(refusal("ann", revoke)).toBe(DENIED);
    as("root", put(denied));
  }
  const reads = vi.spyOn(store, "nextKeyOfLease");
  expect(refusal("ann", revoke)).toBeUndefined();
  expect(reads).toHaveBeenCalledTimes(3);
});

test("deletions need the right to write all of the range", () => {
  const deletion = (key: string, more: Partial<DeleteRangeRequest> = {}): Request => ({
    kind: "deleteRange",
    deleteRange: DeleteRangeRequest.create({ key: bytes(key), ...more }),
  });
  expect(refusal("ann", deletion("w"))).toBeUndefined();
  expect(refusal("ann", deletion("w", { prevKv: true }))).toBe(DENIED);
  expect(refusal("ann", deletion("w", { rangeEnd: bytes("x") }))).toBe(DENIED);
});

const read = (key: string) =>
  RequestOp.create({ requestRange: RangeRequest.create({ key: bytes(key) }) });
const write = (key: string) =>
  RequestOp.create({ requestPut: PutRequest.create({ key: bytes(key) }) });
const nested = (txn: Partial<TxnRequest>) =>
  RequestOp.create({ requestTxn: TxnRequest.create(txn) });

test.each([
  ["a compare", { compare: [Compare.create({ key: bytes("w") })] }],
  ["the branch taken", { success: [read("w")] }],
  ["the other branch", { failure: [read("w")] }],
  ["a put", { success: [read("r"), write("r")] }],
  ["a nested branch", { failure: [nested({ failure: [nested({ failure: [write("r")] })] })] }],
])("a transaction is refused for %s", (_where, txn) => {
  const request: Request = { kind: "txn", txn: TxnRequest.create(txn) };
  expect([refusal("ann", request), refusal("root", request)]).toEqual([DENIED, undefined]);
});

test("an entry that was overtaken by a change of users is refused", () => {
  const caller = { username: "root", authRevision: applier.auth.revision };
  applier.auth.roles.add("new");
  const result = applier.apply(put("w"), 0, { caller, index: 7 });
  expect(result).toEqual({ kind: "error", error: "authOldRevision" });
  expect(applier.apply(put("w"), 0)).toEqual({ kind: "error", error: "userEmpty" });
});

test("users and roles are managed by root; everybody sees his own", () => {
  const list: Request = { kind: "authUserList", message: {} };
  const user = (name: string): Request => ({ kind: "authUserGet", message: { name } });
  const role = (name: string): Request => ({ kind: "authRoleGet", message: { role: name } });
  expect([refusal("ann", list), refusal("root", list)]).toEqual([DENIED, undefined]);
  expect(as("ann", user("ann"))).toEqual({ kind: "names", names: ["ann"] });
  expect([refusal("ann", user("root")), refusal("ann", user("nobody"))]).toEqual([DENIED, DENIED]);
  expect([refusal("ann", role("ann")), refusal("ann", role("root"))]).toEqual([undefined, DENIED]);
});

test("whoever logs in gets a token that names the entry before his own", () => {
  const message = { name: "ann", password: "", simpleToken: "abc" };
  const { revision } = applier.auth;
  expect(
    applier.apply({ kind: "authenticate", message }, 0, {
      caller: { username: "", authRevision: 0 },
      index: 7,
    }),
  ).toEqual({ kind: "authenticated", username: "ann", token: "abc.6", authRevision: revision });
  expect(applier.auth.tokens.use("abc.6", 1)).toBe("ann");
});
