// SPDX-License-Identifier: Apache-2.0

import { AuthService, ClusterService, MaintenanceService } from "../api/gen/etcdserverpb.ts";
import { GrpcCode, rpcErrors } from "../api/rpc-errors.ts";
import { isOver, timeIsOver, within } from "./deadline.ts";
import { RpcError } from "./errors.ts";
import type { CallOptions, ClientOptions } from "./options.ts";

/** The metadata by which the server identifies the caller. */
export interface Credentials {
  /** The token for a call of this method; empty for none. */
  tokenFor(path: string): string;
}

export interface ConnectionOptions extends ClientOptions {
  readonly credentials?: Credentials;
}

/** Errors of a call that a new token can fix. */
const STALE: ReadonlySet<string> = new Set([
  rpcErrors.invalidAuthToken.message,
  rpcErrors.authOldRevision.message,
]);

/** Failures of a login that may be due to the options of the call that started it. */
const NOT_SHARED: ReadonlySet<number> = new Set([
  GrpcCode.canceled,
  GrpcCode.deadlineExceeded,
  GrpcCode.unavailable,
]);

/** A login needs quorum, and these must work without it. They log in when the server asks. */
const DIAGNOSTIC: ReadonlySet<string> = new Set([
  MaintenanceService.status.path,
  ClusterService.memberList.path,
]);

/**
 * Sent with a client certificate while the user has no token. Without any token, a server with authentication
 * would run the call as the common name of the client certificate; this one makes it ask for a
 * login. Since etcd 3.5, a server without authentication ignores it.
 */
const PLACEHOLDER_TOKEN = "none";

interface User {
  readonly name: string;
  readonly password: string;
}

/** The calls of a login. */
export interface LoginCalls {
  authenticate(user: User, options: CallOptions): Promise<{ readonly token: string }>;
  /** One attempt of a read that needs no quorum; returns its error, if any. */
  tryRead(options: CallOptions): Promise<RpcError | undefined>;
}

/** Keeps a client logged in. Concurrent calls share one login. */
export class LoginKeeper implements Credentials {
  /** Counts completed logins. */
  generation = 0;
  readonly #user: User | undefined;
  readonly #isFixed: boolean;
  readonly #placeholder: string;
  readonly #calls: LoginCalls;
  #token: string;
  #isDue: boolean;
  /** The server takes no placeholder, so each call first asks whether a login is possible now. */
  #isUnguarded = false;
  #pending: Promise<unknown> | undefined;

  /** @param mayHaveCertificate whether the server may know another identity of this client */
  constructor({ login }: ClientOptions, mayHaveCertificate: boolean, calls: LoginCalls) {
    this.#isFixed = login !== undefined && "token" in login;
    const hasUser = login !== undefined && !("token" in login);
    this.#user = hasUser ? { name: login.username, password: login.password } : undefined;
    this.#placeholder = hasUser && mayHaveCertificate ? PLACEHOLDER_TOKEN : "";
    this.#token = login !== undefined && "token" in login ? login.token : this.#placeholder;
    this.#isDue = hasUser;
    this.#calls = calls;
  }

  tokenFor(path: string): string {
    return this.#user !== undefined && path === AuthService.authenticate.path ? "" : this.#token;
  }

  /** Whether a call of this method has to wait for `renew`. */
  isDueFor(path: string): boolean {
    return this.#isDue && path !== AuthService.authenticate.path && !DIAGNOSTIC.has(path);
  }

  /** The server has rejected the token of this generation; a later one is still good. */
  expire(generation = this.generation): void {
    if (generation === this.generation) this.#isDue = this.#user !== undefined;
  }

  /**
   * Logs the user in, if there is one, or waits for the login in flight.
   * @throws {RpcError}
   */
  async renew(options: CallOptions): Promise<void> {
    const user = this.#user;
    const { generation } = this;
    while (user !== undefined && generation === this.generation) {
      if (this.#pending === undefined) {
        const login = this.#logIn(user, options).finally(() => {
          this.#pending = undefined;
        });
        this.#pending = login.catch((error: unknown) => error);
        return login;
      }
      const failure = await within(
        (options.deadlineMs ?? Infinity) - Date.now(),
        options,
        this.#pending,
      );
      if (failure instanceof RpcError && (isOver(options) || !NOT_SHARED.has(failure.code))) {
        throw failure;
      }
      if (isOver(options)) throw timeIsOver(options);
    }
  }

  async #logIn(user: User, options: CallOptions): Promise<void> {
    let token = await this.#authenticate(user, options);
    if (token === undefined && this.#placeholder !== "" && !this.#isUnguarded) {
      const metadata = { token: this.#placeholder };
      const error = await this.#calls.tryRead({ ...options, metadata, repeatable: true });
      // Either authentication has just been enabled, or this is etcd 3.4, which rejects any token
      // while it is disabled.
      const isRejected = error?.details === rpcErrors.invalidAuthToken.message;
      token = isRejected ? ((await this.#authenticate(user, options)) ?? "") : this.#placeholder;
    }
    this.#token = token ?? "";
    this.#isUnguarded = this.#token === "" && this.#placeholder !== "";
    this.#isDue = this.#isUnguarded;
    this.generation++;
  }

  /** A token; undefined while authentication is disabled. */
  async #authenticate(user: User, options: CallOptions): Promise<string | undefined> {
    try {
      return (await this.#calls.authenticate(user, { ...options, repeatable: true })).token;
    } catch (error) {
      if (error instanceof RpcError && error.details === rpcErrors.authNotEnabled.message) {
        return undefined;
      }
      throw error;
    }
  }

  /** Whether a failed call may succeed after a new login, or by a retry. */
  isStale({ details }: Pick<RpcError, "details">): boolean {
    if (this.#isFixed) return false;
    if (details === rpcErrors.userEmpty.message) return this.#user !== undefined;
    return STALE.has(details);
  }
}
