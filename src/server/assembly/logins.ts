// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../../base/error-text.ts";
import type { AuthenticatedResult } from "../../core/apply/index.ts";
import type { AuthStore } from "../../core/auth/index.ts";
import {
  JwtTokenProvider,
  noTokens,
  Passwords,
  SimpleTokenProvider,
  type Tokens,
} from "../auth/index.ts";
import { Access } from "../grpc/index.ts";
import type { MemberBase } from "./base.ts";

const CALLER = "assembly/logins.ts";

/** Authentication and permissions of clients. */
export interface Logins {
  readonly auth: AuthStore;
  readonly passwords: Passwords;
  readonly tokens: Tokens;
  readonly access: Access;
  /** Whether a grant that would not narrow its range is rejected. */
  readonly checksGrants: boolean;
  /** Only an observer has it. */
  readonly logInLocally: ((username: string) => AuthenticatedResult) | undefined;
}

export function buildLogins(base: MemberBase): Logins {
  const { auth, permissions } = base.engines;
  const passwords = new Passwords(base.config.bcryptCost);
  base.cleanup.add(() => passwords.stop());
  const tokens = buildTokens(base);
  const access = new Access(auth, permissions, tokens, base.member.storeHealth.readFailed);
  const logIn = (username: string): AuthenticatedResult => {
    const prefix = tokens.newPrefix();
    const token = `${prefix}.0`;
    if (prefix !== "") auth.tokens.assign(token, username, base.clock.monotonicMs());
    return { kind: "authenticated", username, token, authRevision: auth.revision };
  };
  const logInLocally = base.config.isObserver ? logIn : undefined;
  return { auth, passwords, tokens, access, logInLocally, checksGrants: !base.config.isCalledEtcd };
}

function buildTokens({ config, engines, member, clock, random, logger }: MemberBase): Tokens {
  const { loop } = member;
  const { authToken } = config;
  if (authToken.kind === "none") return noTokens;
  if (authToken.kind === "jwt") {
    try {
      return new JwtTokenProvider(authToken, clock, logger);
    } catch (error) {
      const fields = { error: errorText(error) };
      logger.log("warn", CALLER, "failed to create token provider", fields);
      throw error;
    }
  }
  const appliedIndex = (): number => loop.status().appliedIndex;
  const whenApplied = (index: number): Promise<unknown> =>
    loop.until(() => appliedIndex() >= index, config.requestTimeoutMs);
  const whenCurrent = (): Promise<unknown> =>
    new Promise<void>((resolve) => loop.read({ serve: resolve, unserved: () => resolve() }));
  const log = { appliedIndex, whenApplied, whenCurrent };
  return new SimpleTokenProvider(engines.auth, log, clock, random);
}
