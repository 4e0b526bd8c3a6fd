// SPDX-License-Identifier: Apache-2.0
/**
 * Auth: users, roles and permissions. Changes come from the log, so every member has the same.
 *
 * Users and roles are rows of the tables `authUsers` and `authRoles`. Whether authentication is
 * enabled, and the auth revision, are rows of `auth`. All are byte for byte as in etcd. A user's
 * permissions are computed on first use and cached until something changes.
 *
 * Invariants: a rejected request changes nothing; every other change of users or roles takes one new
 * revision. Unknown callers, and those without permission for the whole range, are rejected.
 *
 * Not here: checking passwords and tokens (`server/auth`), and which permissions a request needs
 * (`core/apply`).
 */
export { AuthStore } from "./auth-store.ts";
export { type Caller, NOBODY } from "./caller.ts";
export type { Access } from "./key-rights.ts";
export type { AuthRefusal } from "./refusal.ts";
export { isRange, keepsWiderPermission } from "./roles.ts";
export { SimpleTokens } from "./simple-tokens.ts";
