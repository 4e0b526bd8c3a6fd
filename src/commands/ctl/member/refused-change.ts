// SPDX-License-Identifier: Apache-2.0

import { ClusterService, type Member } from "../../../api/gen/etcdserverpb.ts";
import { escapeForTerminal } from "../../../base/terminal-text.ts";
import type { Call } from "../../../cli/command.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { isPersonHelped } from "../../../cli/terminal/interactive.ts";
import { type Client, RpcError } from "../../../client/index.ts";

/** How a member refuses a change that could cost the cluster its majority. */
const REFUSED = /unhealthy cluster|not enough started members/;

/**
 * Makes a change of the members, and says at a terminal which member is the reason if the cluster
 * refuses it.
 * @throws {CommandFailure} then
 */
export async function changeMembers<T>(
  { program, terminal }: Call,
  client: Client,
  deadlineMs: number,
  change: () => Promise<T>,
): Promise<T> {
  try {
    return await change();
  } catch (error) {
    const isRefused = error instanceof RpcError && REFUSED.test(error.details);
    if (!isRefused || !isPersonHelped(program, terminal)) throw error;
    const options = { deadlineMs, repeatable: true };
    const { members } = await client.call(ClusterService.memberList, {}, options);
    const text = `${error.message}: ${reasonOf(members, program.name)}`;
    throw new CommandFailure(ExitCode.error, text, { cause: error });
  }
}

function reasonOf(members: readonly Member[], programName: string): string {
  const fresh = members.find(({ name }) => name === "");
  if (fresh === undefined) {
    return "a member is unreachable or cannot write, or has been connected for only a few seconds; `endpoint health --cluster` shows which";
  }
  const place = escapeForTerminal(fresh.peerURLs.join(", "));
  const removal = `${programName} member remove ${fresh.ID.toString(16)}`;
  return `the member at ${place} was added and has not started yet: start it, or run ${removal}`;
}
