// SPDX-License-Identifier: Apache-2.0
/**
 * Authentication: passwords, and the tokens that replace them afterwards.
 *
 * Invariants:
 * - Passwords are hashed and checked in a thread, one after another; the queue has a limit.
 * - Neither passwords nor tokens reach the server log or an error.
 *
 * Not here: users, roles and what they allow (`core/auth`), the calls (`server/grpc`).
 */
export { JwtTokenProvider } from "./jwt-tokens.ts";
export { Passwords } from "./passwords.ts";
export { noTokens, SimpleTokenProvider, type Tokens } from "./tokens.ts";
