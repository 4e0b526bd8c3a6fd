// SPDX-License-Identifier: Apache-2.0

import { Role, User } from "../../api/gen/authpb.ts";
import { AlarmMember } from "../../api/gen/etcdserverpb.ts";
import { Lease } from "../../api/gen/leasepb.ts";
import { AUTH_KEYS } from "../../api/storage-schema.ts";
import { decodeBytes, escapeInvalidBytes } from "../../base/byte-text.ts";
import { equalBytes } from "../../base/bytes.ts";
import { WireError, WireReader } from "../../base/wire-reader.ts";
import { type EtcdTable, storeKey } from "../../core/backend/index.ts";
import { type Findings, REMEDY_RESTORE } from "../finding.ts";
import type { StoreRows } from "./check-store.ts";

/** Returns the error of a row; undefined if it is valid. May throw a `WireError`. */
type RowRule = (key: Uint8Array, value: Uint8Array) => string | undefined;

/** Checks the rows of leases, users, roles and alarms; returns the IDs of the leases. */
export function checkRows(store: StoreRows, findings: Findings): ReadonlySet<bigint> {
  const leases = new Set<bigint>();
  const roles = new Set<string>();
  const users = new Map<string, readonly string[]>();
  eachRow(store, findings, "lease", (key, value) => checkLease(key, value, leases));
  eachRow(store, findings, "authRoles", (key, value) => checkRole(key, value, roles));
  eachRow(store, findings, "authUsers", (key, value) => checkUser(key, value, users));
  eachRow(store, findings, "alarm", (key) => {
    const { memberID, alarm } = AlarmMember.decode(key);
    return memberID === 0n || alarm === 0 ? "has no member or no alarm type" : undefined;
  });
  checkAuth(store, roles, users, findings);
  return leases;
}

function eachRow(store: StoreRows, findings: Findings, table: EtcdTable, rule: RowRule): void {
  store.each(table, (key, value) => {
    let problem: string | undefined;
    try {
      problem = rule(key, value);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      problem = `is invalid (${error.message})`;
    }
    if (problem === undefined) return undefined;
    const name = Buffer.from(key).toString("hex");
    findings.error(store.path, `row ${name} of ${table} ${problem}`, REMEDY_RESTORE);
    return undefined;
  });
}

function checkLease(key: Uint8Array, value: Uint8Array, leases: Set<bigint>): string | undefined {
  if (key.length !== 8) return `has a key of ${key.length} bytes, not 8`;
  const id = new DataView(key.buffer, key.byteOffset, 8).getBigInt64(0);
  const lease = Lease.decode(value);
  leases.add(id);
  if (lease.ID !== id) return `has the ID of lease ${lease.ID.toString(16)}`;
  return lease.TTL > 0 ? undefined : `has an invalid time to live of ${lease.TTL}`;
}

const nameText = (name: Uint8Array): string => escapeInvalidBytes(decodeBytes(name));

function checkRole(key: Uint8Array, value: Uint8Array, roles: Set<string>): string | undefined {
  roles.add(nameText(key));
  const { name } = Role.read(WireReader.lenient(value));
  roles.add(nameText(name));
  return isKeyOf("authRoles", key, name) ? undefined : `has the name of role ${nameText(name)}`;
}

function checkUser(
  key: Uint8Array,
  value: Uint8Array,
  users: Map<string, readonly string[]>,
): string | undefined {
  const { name, roles } = User.read(WireReader.lenient(value));
  users.set(nameText(key), roles.map(escapeInvalidBytes));
  return isKeyOf("authUsers", key, name) ? undefined : `has the name of user ${nameText(name)}`;
}

/** The key may be from etcd's database or from the store, which shortens a long name. */
function isKeyOf(table: EtcdTable, key: Uint8Array, name: Uint8Array): boolean {
  return equalBytes(storeKey(table, key), storeKey(table, name));
}

function checkAuth(
  store: StoreRows,
  roles: ReadonlySet<string>,
  users: ReadonlyMap<string, readonly string[]>,
  findings: Findings,
): void {
  const { path } = store;
  for (const [user, granted] of users) {
    // The role root may be granted without existing: etcd knows its permissions.
    for (const role of granted.filter((name) => name !== "root" && !roles.has(name))) {
      const problem = `user ${user} has role ${role}, which does not exist`;
      findings.warning(path, problem, "add the role or revoke it once the member is running");
    }
  }
  const revision = store.get("auth", AUTH_KEYS.revision);
  if (revision !== undefined && revision.length !== 8) {
    findings.error(path, `auth/authRevision has ${revision.length} bytes, not 8`, REMEDY_RESTORE);
  }
  if (store.get("auth", AUTH_KEYS.enabled)?.[0] !== 1) return;
  if (users.get("root")?.includes("root") === true) return;
  const problem = "authentication is enabled, but there is no user root with role root";
  findings.error(
    path,
    problem,
    `nobody can manage users or disable authentication: ${REMEDY_RESTORE}`,
  );
}
