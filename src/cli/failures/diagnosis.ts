// SPDX-License-Identifier: Apache-2.0

import { MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { Client, type ClientOptions, RpcError } from "../../client/index.ts";
import { adviceFor } from "./advice.ts";
import { endpointProblems } from "./endpoint-problem.ts";
import { knowsNoLeader } from "./no-leader.ts";

/** Why a call gets no answer. */
export interface Diagnosis {
  /** Undefined if no problem was found. */
  readonly advice: string | undefined;
  /** Whether the problem was reported by the server or the system. */
  readonly isCertain: boolean;
}

const NO_LEADER = "etcdserver: no leader";

/** Sends a request that every member answers, without permissions. */
export async function diagnose(options: ClientOptions, waitMs: number): Promise<Diagnosis> {
  const { login, onWait: _, ...others } = options;
  const client = new Client(others);
  try {
    const deadlineMs = Date.now() + waitMs;
    const { leader } = await client.call(MaintenanceService.status, {}, { deadlineMs });
    return certain(leader === 0n ? adviceFor(NO_LEADER) : undefined);
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    if (login !== undefined && error.details === rpcErrors.userEmpty.message) {
      return certain(await loginAdvice(options, waitMs));
    }
    const final = (await endpointProblems(options, waitMs)).find((problem) => problem?.isFinal);
    const advice = final?.advice ?? adviceFor(error.details);
    if (advice !== undefined) return certain(advice);
    return { advice: silence(options.endpoints), isCertain: false };
  } finally {
    client.close();
  }
}

const certain = (advice: string | undefined): Diagnosis => ({ advice, isCertain: true });

/** For a member that answers, but not to this login. */
async function loginAdvice(
  { endpoints, tls, login }: ClientOptions,
  waitMs: number,
): Promise<string | undefined> {
  const answers = endpoints.map((endpoint) => knowsNoLeader(endpoint, { tls, timeoutMs: waitMs }));
  if ((await Promise.all(answers)).includes(true)) return adviceFor(NO_LEADER);
  // A simple token contains the index of its login's entry, and a member waits until it has applied
  // that index.
  return login !== undefined && "token" in login
    ? "the cluster does not know this token, perhaps since it was restored: log in again"
    : undefined;
}

function silence(endpoints: readonly string[]): string {
  const names = escapeForTerminal(endpoints.join(", "));
  const checks = "check that a quorum of the members is running and that no firewall blocks them";
  return `no response from ${names}: if this lasts, ${checks}`;
}
