// SPDX-License-Identifier: Apache-2.0

import { encodeText } from "../../base/byte-text.ts";
import { type AuthRefusal, type AuthStore, type Caller, isRange } from "../auth/index.ts";
import { KEY_BYTES_MAX } from "../backend/index.ts";
import type { AuthRequest, AuthRequestKind } from "./auth-request.ts";
import type { Request } from "./request.ts";
import { type AuthResult, type DoneResult, type ErrorResult, failed } from "./result.ts";

/** Facts about the entry, besides its request. */
export interface EntrySource {
  readonly caller: Caller;
  /** The entry's index in the log. */
  readonly index: number;
}

export interface AuthChangeFacts {
  /** The user who requested it; empty while authentication is disabled. */
  readonly by: string;
  /** For a change of a user: its roles before and after. */
  readonly rolesBefore: readonly string[];
  readonly roles: readonly string[];
}

/** Called for each request that had an effect. */
export type AuthChanged = (change: AuthChange, facts: AuthChangeFacts) => void;

/** Requests that every caller may make; for users and roles, each caller only about its own. */
const FOR_ALL: ReadonlySet<AuthRequestKind> = new Set<AuthRequestKind>([
  "authenticate",
  "authStatus",
  "authUserGet",
  "authRoleGet",
]);

/** Why the request fails, whichever users and roles it names. */
export function authRejection(
  auth: AuthStore,
  request: AuthRequest,
  caller: Caller,
): AuthRefusal | undefined {
  if (FOR_ALL.has(request.kind)) return undefined;
  const perm = request.kind === "authRoleGrantPermission" ? request.message.perm : undefined;
  return auth.checkAdmin(caller) ?? (perm && !isRange(perm) ? "invalidAuthMgmt" : undefined);
}

/** Whether the request adds a user or role that etcdx up to 0.8.0 rejects after the commit (ADR 81). */
export function addsLongName(request: Request): boolean {
  if (request.kind !== "authUserAdd" && request.kind !== "authRoleAdd") return false;
  return encodeText(request.message.name).length > KEY_BYTES_MAX;
}

/** Executes a request about users, roles or authentication itself. */
export function executeAuth(
  auth: AuthStore,
  request: AuthRequest,
  { caller, index }: EntrySource,
  nowMs: number,
  changed?: AuthChanged,
): AuthResult | DoneResult | ErrorResult {
  const notAdmin = auth.checkAdmin(caller);
  if (notAdmin !== undefined && !FOR_ALL.has(request.kind)) return failed(notAdmin);
  switch (request.kind) {
    case "authenticate": {
      const { name, simpleToken } = request.message;
      const password = auth.passwordOf(name);
      if (password === "noPasswordUser") return failed("authFailed");
      if (typeof password === "string") return failed(password);
      // A member that gets the token sees from its suffix how far it must have applied to know it.
      const token = `${simpleToken}.${index - 1}`;
      // Members with other kinds of tokens request none: the rest would be easy to guess.
      if (simpleToken !== "") auth.tokens.assign(token, name, nowMs);
      return { kind: "authenticated", username: name, token, authRevision: auth.revision };
    }
    case "authStatus":
      return { kind: "authStatus", isEnabled: auth.isEnabled, authRevision: auth.revision };
    case "authUserGet": {
      const { name } = request.message;
      if (notAdmin !== undefined && name !== caller.username) return failed(notAdmin);
      const user = auth.users.get(name);
      return user === undefined ? failed("userNotFound") : { kind: "names", names: user.roles };
    }
    case "authRoleGet": {
      const { role: name } = request.message;
      if (notAdmin !== undefined && !auth.hasRole(caller.username, name)) return failed(notAdmin);
      const permissions = auth.roles.permissionsOf(name);
      return permissions === undefined
        ? failed("roleNotFound")
        : { kind: "permissions", permissions };
    }
    case "authUserList":
      return { kind: "names", names: auth.users.names() };
    case "authRoleList":
      return { kind: "names", names: auth.roles.names() };
    default: {
      const { revision, isEnabled } = auth;
      const rolesBefore = auth.users.get(userOf(request))?.roles ?? [];
      const refusal = change(auth, request);
      if (auth.revision !== revision || auth.isEnabled !== isEnabled) {
        const roles = auth.users.get(userOf(request))?.roles ?? [];
        changed?.(request, { by: caller.username, rolesBefore, roles });
      }
      return done(refusal);
    }
  }
}

function userOf({ message }: AuthChange): string {
  if ("user" in message) return message.user;
  return "name" in message ? message.name : "";
}

function done(refusal: AuthRefusal | undefined): DoneResult | ErrorResult {
  return refusal === undefined ? { kind: "done" } : failed(refusal);
}

/** A request that changes users, roles or whether authentication is enabled. */
export type AuthChange = Exclude<
  AuthRequest,
  {
    readonly kind:
      | "authenticate"
      | "authStatus"
      | "authUserGet"
      | "authRoleGet"
      | "authUserList"
      | "authRoleList";
  }
>;

function change(auth: AuthStore, request: AuthChange): AuthRefusal | undefined {
  const { users, roles } = auth;
  switch (request.kind) {
    case "authEnable":
      return auth.enable();
    case "authDisable":
      auth.disable();
      return undefined;
    case "authUserAdd":
      return users.add(request.message);
    case "authUserDelete":
      return users.delete(request.message.name);
    case "authUserChangePassword":
      return users.changePassword(request.message);
    case "authUserGrantRole":
      return users.grantRole(request.message.user, request.message.role);
    case "authUserRevokeRole":
      return users.revokeRole(request.message.name, request.message.role);
    case "authRoleAdd":
      return roles.add(request.message.name);
    case "authRoleDelete":
      return roles.delete(request.message.role);
    case "authRoleGrantPermission":
      return roles.grantPermission(request.message);
    case "authRoleRevokePermission":
      return roles.revokePermission(request.message);
  }
}
