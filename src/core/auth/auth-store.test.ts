// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { type Backend, openMemoryBackend } from "../backend/index.ts";
import { AuthStore, NOBODY } from "./index.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);
const HASH = Buffer.from("$2a$04$hash").toString("base64");

function user(name: string, more: { password?: string; hashedPassword?: string } = {}) {
  return { name, password: "", hashedPassword: HASH, options: undefined, ...more };
}

function grant(name: string, permType: 0 | 1 | 2, key: string, rangeEnd = "") {
  return { name, perm: { permType, key: bytes(key), rangeEnd: bytes(rangeEnd) } };
}

/** With root, which has all permissions, and "ann", who has the role "reader". */
function filled(backend: Backend = openMemoryBackend()): AuthStore {
  const auth = new AuthStore(backend);
  auth.users.add(user("root"));
  auth.users.grantRole("root", "root");
  auth.users.add(user("ann"));
  auth.roles.add("reader");
  auth.users.grantRole("ann", "reader");
  return auth;
}

function rowsOf(backend: Backend, table: "auth" | "authUsers" | "authRoles"): string[] {
  const rows: string[] = [];
  backend.forEach(table, (key, value) => {
    rows.push(`${Buffer.from(key)}: ${Buffer.from(value).toString("hex")}`);
  });
  return rows;
}

test("rows are etcd's, byte for byte", () => {
  const backend = openMemoryBackend();
  const auth = new AuthStore(backend);
  expect(rowsOf(backend, "auth")).toEqual(["authRevision: 0000000000000001"]);
  auth.users.add({ ...user("u1"), options: { noPassword: true } });
  auth.roles.add("r1");
  auth.roles.grantPermission(grant("r1", 2, "foo"));
  auth.roles.grantPermission(grant("r1", 0, "a", "z"));
  expect(rowsOf(backend, "authUsers")).toEqual(["u1: 0a02753122020801"]);
  expect(rowsOf(backend, "authRoles")).toEqual([
    "r1: 0a027231120612016" + "11a017a120708021203666f6f",
  ]);
  expect(rowsOf(backend, "auth")).toEqual(["authRevision: 0000000000000005"]);
});

test("what is refused changes nothing, and no revision", () => {
  const auth = filled();
  const { users, roles, revision } = auth;
  expect(users.add(user(""))).toBe("userEmpty");
  expect(users.add(user("ann"))).toBe("userAlreadyExist");
  expect(users.add(user("x".repeat(32_769)))).toBe("nameTooLong");
  expect(users.add(user("bob", { hashedPassword: "not base64!" }))).toBe("noPasswordUser");
  expect(users.delete("bob")).toBe("userNotFound");
  expect(users.changePassword(user("bob"))).toBe("userNotFound");
  expect(users.grantRole("bob", "reader")).toBe("userNotFound");
  expect(users.grantRole("ann", "writer")).toBe("roleNotFound");
  expect(users.revokeRole("ann", "writer")).toBe("roleNotGranted");
  expect(roles.add("")).toBe("roleEmpty");
  expect(roles.add("reader")).toBe("roleAlreadyExist");
  expect(roles.delete("writer")).toBe("roleNotFound");
  expect(roles.grantPermission({ name: "reader", perm: undefined })).toBe("permissionNotGiven");
  expect(roles.grantPermission(grant("reader", 0, ""))).toBe("invalidAuthMgmt");
  expect(roles.grantPermission(grant("reader", 0, "b", "a"))).toBe("invalidAuthMgmt");
  expect(roles.grantPermission(grant("writer", 0, "a"))).toBe("roleNotFound");
  const range = { role: "reader", key: bytes("a"), rangeEnd: bytes("") };
  expect(roles.revokePermission(range)).toBe("permissionNotGranted");
  expect(auth.revision).toBe(revision);
});

test("a role that is granted again succeeds without a new revision", () => {
  const auth = filled();
  const { revision } = auth;
  expect(auth.users.grantRole("ann", "reader")).toBeUndefined();
  expect(auth.revision).toBe(revision);
});

test("a deleted role goes from everybody in one revision", () => {
  const auth = filled();
  auth.users.add(user("bob"));
  auth.users.grantRole("bob", "reader");
  const { revision } = auth;
  expect(auth.roles.delete("reader")).toBeUndefined();
  expect(auth.revision).toBe(revision + 1);
  expect(auth.users.get("ann")?.roles).toEqual([]);
  expect(auth.users.get("bob")?.roles).toEqual([]);
});

test("authentication needs user root with role root, and protects both", () => {
  const auth = new AuthStore(openMemoryBackend());
  expect(auth.enable()).toBe("rootUserNotExist");
  auth.users.add(user("root"));
  expect(auth.enable()).toBe("rootRoleNotExist");
  auth.users.grantRole("root", "root");
  const { revision } = auth;
  expect([auth.enable(), auth.enable(), auth.isEnabled]).toEqual([undefined, undefined, true]);
  expect(auth.revision).toBe(revision);
  expect(auth.users.delete("root")).toBe("invalidAuthMgmt");
  expect(auth.users.revokeRole("root", "root")).toBe("invalidAuthMgmt");
  expect(auth.roles.delete("root")).toBe("invalidAuthMgmt");
  auth.disable();
  auth.disable();
  expect([auth.isEnabled, auth.revision]).toEqual([false, revision + 1]);
});

test("a caller is refused for the first of: no identity, an old one, no right", () => {
  const auth = filled();
  const may = (username: string, authRevision = auth.revision, access: "read" | "write" = "read") =>
    auth.checkKeys({ username, authRevision }, access, bytes("a"), bytes(""));
  expect(may("nobody")).toBeUndefined();
  auth.enable();
  expect(auth.checkKeys(NOBODY, "read", bytes("a"), bytes(""))).toBe("userEmpty");
  expect(may("ann", auth.revision - 1)).toBe("authOldRevision");
  expect([may("ann"), may("nobody"), may("root")]).toEqual([
    "permissionDenied",
    "permissionDenied",
    undefined,
  ]);
  auth.roles.grantPermission(grant("reader", 0, "a"));
  expect([may("ann"), may("ann", auth.revision, "write")]).toEqual([undefined, "permissionDenied"]);
  expect(auth.checkAdmin(NOBODY)).toBe("userEmpty");
  expect(auth.checkAdmin({ username: "ann", authRevision: 0 })).toBe("permissionDenied");
  expect(auth.checkAdmin({ username: "root", authRevision: 0 })).toBeUndefined();
});

test("an entry of etcd 3.4 carries the password, which is hashed here", () => {
  const hashPassword = (text: string): Uint8Array => bytes(`hash of ${text}`);
  const auth = new AuthStore(openMemoryBackend(), { hashPassword });
  auth.users.add(user("ann", { password: "secret", hashedPassword: "" }));
  const { password = "" } = auth.users.get("ann") ?? {};
  expect(Buffer.from(password).toString()).toBe("hash of secret");
});

test("tokens end with the password, the user and authentication", () => {
  const auth = filled();
  auth.enable();
  const assign = (): void => {
    for (const name of ["root", "ann"]) auth.tokens.assign(`${name}.1`, name, 0);
  };
  const known = () => ["root.1", "ann.1"].map((token) => auth.tokens.use(token, 1));
  assign();
  auth.users.changePassword(user("ann"));
  expect(known()).toEqual(["root", undefined]);
  assign();
  auth.users.delete("ann");
  expect(known()).toEqual(["root", undefined]);
  auth.disable();
  expect(known()).toEqual([undefined, undefined]);
});

test("what a backend holds is there again, also when it was replaced", () => {
  const backend = openMemoryBackend();
  const auth = filled(backend);
  auth.enable();
  const again = new AuthStore(backend);
  expect([again.isEnabled, again.revision]).toEqual([true, auth.revision]);
  backend.put("auth", bytes("authEnabled"), Uint8Array.of(0));
  backend.delete("authUsers", bytes("ann"));
  again.reload();
  expect([again.isEnabled, again.users.names()]).toEqual([false, ["root"]]);
});
