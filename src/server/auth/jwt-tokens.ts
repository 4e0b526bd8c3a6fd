// SPDX-License-Identifier: Apache-2.0

import { jwtVerify, SignJWT } from "jose";
import { GrpcCode, type RpcError } from "../../api/rpc-errors.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import type { AuthenticatedResult, Caller } from "../../core/apply/index.ts";
import type { RenewedFiles } from "../../platform/renewed-files.ts";
import { type JwtKeyFiles, type JwtKeys, renewedJwtKeys } from "./jwt-keys.ts";
import { isShort, signShort, verifyShort } from "./short-rsa-keys.ts";
import type { Tokens } from "./tokens.ts";

const CALLER = "auth/jwt-tokens.ts";
/** Valid tokens that are cached; beyond it, the least recently used one is dropped. */
export const VERIFIED_TOKENS_MAX = 10_000;

const VERIFY_ONLY: RpcError = {
  code: GrpcCode.unknown,
  message: "auth: token signing attempted with verify-only key",
};

export interface JwtOptions extends JwtKeyFiles {
  readonly ttlMs: number;
}

interface Verified {
  readonly caller: Caller;
  readonly untilMs: number;
  /** The keys used to verify it. */
  readonly keys: JwtKeys;
}

/**
 * `--auth-token jwt`: signed tokens that name their user. Signatures are verified one at a time, on
 * a thread pool shared with the disk: invented tokens must not occupy all of it.
 */
export class JwtTokenProvider implements Tokens {
  readonly #options: JwtOptions;
  readonly #keys: RenewedFiles<JwtKeys>;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** In order of their last use. */
  readonly #verified = new Map<string, Verified>();
  #lastCheck: Promise<void> = Promise.resolve();

  constructor(options: JwtOptions, clock: Clock, logger: Logger) {
    this.#options = options;
    this.#keys = renewedJwtKeys(options, logger);
    this.#clock = clock;
    this.#logger = logger;
  }

  callerOf(token: string): Caller | undefined {
    const verified = this.#verified.get(token);
    if (verified === undefined) return undefined;
    this.#verified.delete(token);
    if (verified.untilMs <= this.#clock.unixMs()) return undefined;
    if (verified.keys !== this.#keys.current) return undefined;
    this.#verified.set(token, verified);
    return verified.caller;
  }

  judged(token: string): Promise<void> {
    this.#lastCheck = this.#lastCheck.then(() => this.#check(token));
    return this.#lastCheck;
  }

  newPrefix(): string {
    return "";
  }

  async issue({ username, authRevision }: AuthenticatedResult): Promise<string | RpcError> {
    const { signing } = this.#keys.current;
    if (signing === undefined) return VERIFY_ONLY;
    const { signMethod, ttlMs } = this.#options;
    const exp = Math.floor((this.#clock.unixMs() + ttlMs) / 1000);
    const claims = { username, revision: authRevision, exp };
    const header = { alg: signMethod, typ: "JWT" };
    if (isShort(signing)) return signShort(header, claims, signing);
    return new SignJWT(claims).setProtectedHeader(header).sign(signing);
  }

  async #check(token: string): Promise<void> {
    if (this.#verified.has(token)) return;
    const keys = this.#keys.current;
    try {
      const { signMethod } = this.#options;
      const currentDate = new Date(this.#clock.unixMs());
      const { payload } = isShort(keys.verifying)
        ? verifyShort(token, signMethod, keys.verifying, currentDate)
        : await jwtVerify(token, keys.verifying, { algorithms: [signMethod], currentDate });
      const { username, revision, exp = Number.POSITIVE_INFINITY } = payload;
      if (typeof username !== "string" || typeof revision !== "number") {
        throw new Error("it has no user name or auth revision");
      }
      const caller = { username, authRevision: Math.trunc(revision) };
      this.#remember(token, { caller, untilMs: exp * 1000, keys });
    } catch (error) {
      const fields = { error: errorText(error) };
      this.#logger.log("warn", CALLER, "failed to parse a JWT token", fields);
    }
  }

  #remember(token: string, verified: Verified): void {
    this.#verified.set(token, verified);
    for (const oldest of this.#verified.keys()) {
      if (this.#verified.size <= VERIFIED_TOKENS_MAX) break;
      this.#verified.delete(oldest);
    }
  }
}
