// SPDX-License-Identifier: Apache-2.0

import { type RpcError, rpcErrors } from "../../api/rpc-errors.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Random } from "../../base/contracts/random.ts";
import type { AuthenticatedResult, Caller } from "../../core/apply/index.ts";
import type { AuthStore } from "../../core/auth/index.ts";

/** How clients authenticate each call after a login (`--auth-token`). */
export interface Tokens {
  /** The token's user; undefined if it is invalid or expired. */
  callerOf(token: string): Caller | undefined;
  /**
   * Resolves when an unknown token can be checked, or after a timeout; undefined: it can be checked
   * now.
   */
  judged(token: string): Promise<unknown> | undefined;
  /** The token's part that goes into the log with a login; empty for kinds that have none. */
  newPrefix(): string;
  /** The token for an applied login, or the error. */
  issue(login: AuthenticatedResult): string | RpcError | Promise<string | RpcError>;
}

/** The last applied entry of this member. */
export interface AppliedLog {
  readonly appliedIndex: () => number;
  /** Resolves when an entry is applied, or after a timeout. */
  readonly whenApplied: (index: number) => Promise<unknown>;
  /** Resolves when a linearizable read could be served, or has failed. */
  readonly whenCurrent: () => Promise<unknown>;
}

const PREFIX_LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
const PREFIX_LENGTH = 16;
/** Any text, a dot, and the index of the entry before the login's. */
const SIMPLE_TOKEN = /^[^.]*\.(\d{1,20})$/;

/** `--auth-token simple`: every member learns the tokens and their users from the log. */
export class SimpleTokenProvider implements Tokens {
  readonly #auth: AuthStore;
  readonly #log: AppliedLog;
  readonly #clock: Clock;
  readonly #random: Random;

  constructor(auth: AuthStore, log: AppliedLog, clock: Clock, random: Random) {
    this.#auth = auth;
    this.#log = log;
    this.#clock = clock;
    this.#random = random;
  }

  callerOf(token: string): Caller | undefined {
    const username = this.#auth.tokens.use(token, this.#clock.monotonicMs());
    return username === undefined ? undefined : this.#auth.callerNamed(username);
  }

  /** The member that handled the login may be ahead of this one. */
  judged(token: string): Promise<unknown> | undefined {
    const { appliedIndex, whenApplied, whenCurrent } = this.#log;
    const before = Number(SIMPLE_TOKEN.exec(token)?.[1] ?? 0);
    if (before === 0 || before < appliedIndex()) return undefined;
    // The next entry never comes for a false token, so a read index decides whether it exists.
    return whenApplied(before).then(() => (before === appliedIndex() ? whenCurrent() : undefined));
  }

  newPrefix(): string {
    let prefix = "";
    while (prefix.length < PREFIX_LENGTH) {
      prefix += PREFIX_LETTERS.charAt(this.#random.intBelow(PREFIX_LETTERS.length));
    }
    return prefix;
  }

  issue({ token }: AuthenticatedResult): string {
    return token;
  }
}

/** An empty `--auth-token`: there are no tokens, only certificates identify users. */
export const noTokens: Tokens = {
  callerOf: () => undefined,
  judged: () => undefined,
  newPrefix: () => "",
  issue: () => rpcErrors.authFailed,
};
