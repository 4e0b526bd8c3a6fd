// SPDX-License-Identifier: Apache-2.0

import type { ClientLogin } from "../../client/index.ts";
import { badArguments } from "../failures/exit-code.ts";
import type { Terminal } from "./terminal.ts";

/** Prompts for a password, without surrounding white space and without echo. */
export function askPassword(terminal: Pick<Terminal, "out" | "line">, prompt: string): string {
  terminal.out(prompt);
  const line = terminal.line(true) ?? "";
  terminal.out("\n");
  return line.trim();
}

/**
 * Prompts twice for the password of a new user, or for a new password.
 * @throws {CommandFailure}
 */
export function askNewPassword(terminal: Terminal, user: string): string {
  const password = askPassword(terminal, `Password of ${user}: `);
  if (password === "") throw badArguments("empty password");
  const again = askPassword(terminal, `Type password of ${user} again for confirmation: `);
  if (password === again) return password;
  throw badArguments("given passwords are different");
}

/**
 * Parses `user[:password]` and prompts for a missing password. Without a user there is no login.
 */
export function passwordLogin(
  user: string,
  given: string,
  ask: () => string,
): ClientLogin | undefined {
  if (user === "") return undefined;
  const colon = given === "" ? user.indexOf(":") : -1;
  const username = colon === -1 ? user : user.slice(0, colon);
  const password = colon === -1 ? given || ask() : user.slice(colon + 1);
  return username === "" || password === "" ? undefined : { username, password };
}
