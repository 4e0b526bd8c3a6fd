// SPDX-License-Identifier: Apache-2.0

import type { RangeRequest, TxnRequest } from "../../../api/gen/etcdserverpb.ts";
import { type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import { EMPTY_BYTES } from "../../../base/bytes.ts";
import { type Caller, NOBODY, type Permissions, type Request } from "../../../core/apply/index.ts";
import type { AuthRefusal, AuthStore } from "../../../core/auth/index.ts";
import type { Tokens } from "../../auth/index.ts";
import { applyErrorStatus, refusalStatus } from "../error-status.ts";

/** The parts of a call that identify its caller. */
export interface CallIdentity {
  readonly metadata: { get(name: string): string | undefined };
  /** The common name of the client's certificate, if certificates identify users. */
  readonly certificateName?: string | undefined;
}

/**
 * The authentication that a call needs before its handler runs:
 * - `nothing`: none;
 * - `messages`: each message of the stream is checked;
 * - `keys`: a token, if there is one, must be valid; permissions are checked with the keys;
 * - `user`: the caller must be a user;
 * - `root`: the user must be an administrator.
 */
export type Need = "nothing" | "messages" | "keys" | "user" | "root";

/** The key range of a request. */
type Keys = Pick<RangeRequest, "key" | "rangeEnd">;

const TOKEN_HEADERS = ["token", "authorization"] as const;
const TOKEN_PREFIX = "Bearer ";
/** The gateway's own certificate does not identify a user. */
const GATEWAY_HEADER = "grpcgateway-accept";

/**
 * Determines the caller and its permissions, again for each operation: permissions and tokens may
 * be revoked during a call. Everything is allowed while authentication is disabled.
 */
export class Access {
  readonly #auth: AuthStore;
  readonly #permissions: Permissions;
  readonly #tokens: Tokens;
  readonly #readFailed: (error: unknown) => void;

  /** `readFailed` gets the error of a check, and rethrows it unless a page is unreadable. */
  constructor(
    auth: AuthStore,
    permissions: Permissions,
    tokens: Tokens,
    readFailed: (error: unknown) => void,
  ) {
    this.#readFailed = readFailed;
    this.#auth = auth;
    this.#permissions = permissions;
    this.#tokens = tokens;
  }

  get isEnabled(): boolean {
    return this.#auth.isEnabled;
  }

  /** Changes with every change of users and roles. */
  get revision(): number {
    return this.#auth.revision;
  }

  /** The caller of a proposal; anonymous if its token is invalid. */
  caller(call: CallIdentity): Caller {
    return this.isEnabled ? (this.#identify(call) ?? NOBODY) : NOBODY;
  }

  /** Who a caller is, and how the member knows, for people to read. */
  describe(call: CallIdentity): { readonly user: string; readonly "known-by": string } {
    const isByToken = tokenOf(call) !== undefined;
    return { user: this.caller(call).username, "known-by": isByToken ? "token" : "certificate" };
  }

  /** Whether the name in the caller's certificate decides its permissions. */
  isByCertificate(call: CallIdentity): boolean {
    return tokenOf(call) === undefined && this.caller(call) !== NOBODY;
  }

  /** The same user with current permissions, for long-lived calls. */
  again({ username }: Caller): Caller {
    return username === "" ? NOBODY : this.#auth.callerNamed(username);
  }

  /** Resolves when the token can be checked; undefined: it can be checked now. */
  judged(call: CallIdentity): Promise<unknown> | undefined {
    const token = tokenOf(call);
    if (token === undefined || this.#tokens.callerOf(token) !== undefined) return undefined;
    return this.#tokens.judged(token);
  }

  /** Why a call is refused before its handler runs, if so. */
  refusal(call: CallIdentity, need: Need): RpcError | undefined {
    if (need === "nothing" || need === "messages") return undefined;
    return this.#check(call, (caller) => {
      if (need === "root") return this.#auth.checkAdmin(caller);
      return need === "user" && caller === NOBODY ? "userEmpty" : undefined;
    });
  }

  /** Why a call may not read a range, if so. */
  range(call: CallIdentity, keys: Keys): RpcError | undefined {
    return this.#check(call, (caller) => this.#read(caller, this.#permissions.range(keys, caller)));
  }

  /** Whether a long-lived caller may still read a range. */
  stillReads(caller: Caller, keys: Keys): boolean {
    return !this.isEnabled || this.#permissions.range(keys, caller) === undefined;
  }

  /** Why a read-only transaction is refused, if so. */
  txn(call: CallIdentity, txn: TxnRequest): RpcError | undefined {
    return this.#check(call, (caller) => this.#read(caller, this.#permissions.txn(txn, caller)));
  }

  /** Why a write would be rejected if it were applied now. Throws if a page is unreadable. */
  write(call: CallIdentity, request: Request): RpcError | undefined {
    return this.#decide(call, (caller) => this.#permissions.refusalOf(request, caller));
  }

  /** Why a call may not see these keys, if so. */
  keys(call: CallIdentity, keys: readonly Uint8Array[]): RpcError | undefined {
    return this.#check(call, (caller) => {
      if (caller === NOBODY) return "userEmpty";
      if (this.#auth.checkAdmin(caller) === undefined) return undefined;
      for (const key of keys) {
        const refusal = this.#permissions.range({ key, rangeEnd: EMPTY_BYTES }, caller);
        if (refusal !== undefined) return refusal;
      }
      return undefined;
    });
  }

  /** Why a call may not see the keys of a lease, if so. */
  leaseKeys(call: CallIdentity, id: bigint): RpcError | undefined {
    return this.#check(call, (caller) =>
      caller === NOBODY ? "userEmpty" : this.#permissions.leaseKeys(id, "read", caller),
    );
  }

  /** Why a call may not renew a lease, if so: it needs write permission for all of its keys. */
  renewal(call: CallIdentity, id: bigint): RpcError | undefined {
    return this.#check(call, (caller) =>
      caller === NOBODY ? "userEmpty" : this.#permissions.leaseKeys(id, "write", caller),
    );
  }

  /**
   * Reads use current permissions; a signed token from another member may have a newer revision.
   * An anonymous caller has none, and is permitted only a transaction without keys, as in etcd.
   */
  #read({ authRevision }: Caller, refusal: AuthRefusal | undefined): AuthRefusal | undefined {
    const isCurrent = authRevision === this.revision || authRevision === NOBODY.authRevision;
    return refusal ?? (isCurrent ? undefined : "authOldRevision");
  }

  /** Users, roles and the keys of a lease are read from the store. */
  #check(
    call: CallIdentity,
    refusalOf: (caller: Caller) => AuthRefusal | undefined,
  ): RpcError | undefined {
    try {
      return this.#decide(call, refusalOf);
    } catch (error) {
      this.#readFailed(error);
      return refusalStatus.unreadable;
    }
  }

  #decide(
    call: CallIdentity,
    refusalOf: (caller: Caller) => AuthRefusal | undefined,
  ): RpcError | undefined {
    if (!this.isEnabled) return undefined;
    const caller = this.#identify(call);
    if (caller === undefined) return rpcErrors.invalidAuthToken;
    const refusal = refusalOf(caller);
    return refusal === undefined ? undefined : applyErrorStatus[refusal];
  }

  /** A token takes precedence over a certificate; undefined if it is invalid. */
  #identify(call: CallIdentity): Caller | undefined {
    const token = tokenOf(call);
    if (token !== undefined) return this.#tokens.callerOf(token);
    const { certificateName = "" } = call;
    if (certificateName === "" || call.metadata.get(GATEWAY_HEADER) !== undefined) return NOBODY;
    return this.#auth.callerNamed(certificateName);
  }
}

/** The token that a call presents, without the prefix of HTTP. */
export function tokenOf({ metadata }: CallIdentity): string | undefined {
  for (const name of TOKEN_HEADERS) {
    const value = metadata.get(name);
    if (value === undefined) continue;
    return value.startsWith(TOKEN_PREFIX) ? value.slice(TOKEN_PREFIX.length) : value;
  }
  return undefined;
}
