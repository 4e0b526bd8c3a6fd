// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../base/error-text.ts";
import { escapeForTerminal } from "../base/terminal-text.ts";
import { RpcError } from "./index.ts";
import { knownProblem } from "./known-problem.ts";

/** The text of gRPC's status. */
const DEADLINE_EXCEEDED = "context deadline exceeded";

/** Whether a call got no response in time. The code does not tell: a refused connection has the same. */
export function isTimeout(error: unknown): boolean {
  return error instanceof RpcError && error.details.includes(DEADLINE_EXCEEDED);
}

/** Why a call failed, in few words: the address already stands beside them. */
export function failureText(error: unknown): string {
  const text = error instanceof RpcError ? error.details : errorText(error);
  const dialled = /Error while dialing: (?:.*: )?(.*?)"?$/s.exec(text)?.[1];
  if (dialled !== undefined) return escapeForTerminal(dialled);
  const known = knownProblem(text);
  if (known !== undefined) return known.cause;
  const handshake = /(?:authentication handshake failed|server preface): (?:.*: )?(.*?)"?$/s;
  const refused = handshake.exec(text)?.[1];
  if (refused !== undefined) return escapeForTerminal(refused);
  if (text.includes(DEADLINE_EXCEEDED)) return "timed out";
  return escapeForTerminal(
    text.replace(/^rpc error: code = \w+ desc = /, "").replace(/^etcdserver: /, ""),
  );
}

/** Why a call failed, with the remedy; for output that has a whole line for it. */
export function failureAdvice(error: unknown): string {
  const known = error instanceof RpcError ? knownProblem(error.details) : undefined;
  return known === undefined ? failureText(error) : `${known.cause}: ${known.remedy}`;
}
