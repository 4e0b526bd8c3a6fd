// SPDX-License-Identifier: Apache-2.0

import { ClusterService } from "../../api/gen/etcdserverpb.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import type { AttemptFailure } from "../../client/index.ts";
import type { Call } from "../command.ts";
import { commandDeadline, openSession, type Session, withClient } from "../connect.ts";
import { CommandFailure, ExitCode } from "../failures/exit-code.ts";

/** A session with the endpoints for a command that contacts each of them. */
export interface EndpointSession extends Session {
  readonly endpoints: readonly string[];
}

/** The configured endpoints or, with the cluster flag, the client URLs of all members. */
export async function openEndpointSession(call: Call): Promise<EndpointSession> {
  const session = tellingCauses(call, await openSession(call, { isList: true }));
  const { values, program } = call;
  if (!values.bool("cluster")) return { ...session, endpoints: session.options.endpoints };
  try {
    const response = await withClient(session.options, (client) =>
      client.call(
        ClusterService.memberList,
        // A status is often needed after the quorum is lost, and any member knows the list.
        { linearizable: program.isExact === true },
        { deadlineMs: commandDeadline(values), repeatable: true },
      ),
    );
    return { ...session, endpoints: response.members.flatMap((member) => member.clientURLs) };
  } catch (error) {
    if (!(error instanceof CommandFailure) || error.exitCode !== ExitCode.error) throw error;
    const text = `failed to fetch endpoints from etcd cluster member list: ${error.message}`;
    throw new CommandFailure(ExitCode.error, text, { cause: error });
  }
}

/**
 * These commands go on after an endpoint has failed, so no advice follows, and its error is only a timeout.
 * etcdctl logs the cause, and a terminal shows it while the command waits.
 */
function tellingCauses({ program, terminal }: Call, session: Session): Session {
  if (program.isExact === true || session.options.onWait !== undefined) return session;
  const onAttemptFailure = ({ target, error }: AttemptFailure): void => {
    const cause = /latest balancer error: (.*)/.exec(error)?.[1];
    if (cause) terminal.error(`${escapeForTerminal(`${target}: ${cause}`)}\n`);
  };
  return { ...session, options: { ...session.options, onAttemptFailure } };
}
