// SPDX-License-Identifier: Apache-2.0

import { ClusterService, type Member } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { parseGoInteger } from "../../base/go-number.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { type Client, RpcError } from "../../client/index.ts";
import type { Call } from "../command.ts";
import { openTimedSession, printAnswer, withClient } from "../connect.ts";
import { badArguments, ExitCode } from "../failures/exit-code.ts";
import type { MemberChanged, Print, Printer } from "../print/printable.ts";
import { memberArgument, parseMemberId } from "./member-arguments.ts";

/** A member on the command line: its ID, its name, or a word that may be either, like `db1`. */
export interface MemberWord {
  readonly id: bigint | undefined;
  /** Undefined under etcdctl's name, which knows only IDs. */
  readonly name: string | undefined;
}

/** @throws {CommandFailure} without a word, or for an invalid ID, under etcdctl's name */
export function memberWord(call: Call, word = memberArgument(call)): MemberWord {
  const { program } = call;
  if (program.isExact === true) return { id: parseMemberId(word), name: undefined };
  const id = parseGoInteger(word, { signed: false, bits: 64, base: 16 });
  return { id: id.ok ? id.value : undefined, name: word };
}

/** Changes a member, and prints the answer. */
export async function changeMember<Response>(
  call: Call,
  member: MemberWord,
  change: (client: Client, ID: bigint, deadlineMs: number) => Promise<Response>,
  printOf: (printer: Printer) => Print<MemberChanged<Response>> | undefined,
): Promise<number> {
  const { options, format, printer, deadlineMs } = await openTimedSession(call);
  const answer = await withClient(options, (client) =>
    withMember(client, member, deadlineMs, async (id) => {
      return { id, response: await change(client, id, deadlineMs) };
    }),
  );
  printAnswer(call.terminal, format, printOf(printer), answer);
  return ExitCode.success;
}

const UNKNOWN: ReadonlySet<string> = new Set([
  rpcErrors.memberNotFound.message,
  rpcErrors.badLeaderTransferee.message,
]);

/**
 * Does something with a member. A word that may be both is an ID first.
 * @throws {CommandFailure} if no member, or more than one, has this name
 */
export async function withMember<T>(
  client: Client,
  word: MemberWord,
  deadlineMs: number,
  act: (id: bigint) => Promise<T>,
): Promise<T> {
  if (word.id === undefined) return act(await memberIdOf(client, word, deadlineMs));
  try {
    return await act(word.id);
  } catch (error) {
    const isUnknown = error instanceof RpcError && UNKNOWN.has(error.details);
    if (!isUnknown || word.name === undefined) throw error;
    const id = await memberIdOf(client, word, deadlineMs);
    if (id === word.id) throw error;
    return act(id);
  }
}

/**
 * The ID for a word; one that no member has is returned as it is.
 * @throws {CommandFailure} if no member, or more than one, has this name
 */
export async function memberIdOf(
  client: Client,
  { id, name }: MemberWord,
  deadlineMs: number,
): Promise<bigint> {
  const options = { deadlineMs, repeatable: true };
  const { members } = await client.call(ClusterService.memberList, { linearizable: true }, options);
  const named = members.filter((member) => member.name === name);
  const [found] = named;
  if (id !== undefined && (found === undefined || members.some(({ ID }) => ID === id))) return id;
  if (found !== undefined && named.length === 1) return found.ID;
  throw badArguments(unclear(name ?? "", named.length, members));
}

function unclear(name: string, count: number, members: readonly Member[]): string {
  const list = members.map(
    (one) => `${escapeForTerminal(one.name) || "not started"} (${one.ID.toString(16)})`,
  );
  const what = count > 1 ? "several members are" : "no member is";
  const hint = members.some((one) => one.name === "")
    ? ". A member has no name until it has started, so use its ID"
    : "";
  return `${what} called ${escapeForTerminal(name)}; the members: ${list.join(", ")}${hint}`;
}
