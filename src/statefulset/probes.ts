// SPDX-License-Identifier: Apache-2.0
//
// What a pod's metrics port shows, without credentials.

import { errorText } from "../base/error-text.ts";
import { httpGet } from "../client/index.ts";

const PROBE_MS_MAX = 3000;

export interface MemberMetrics {
  /** With learners. */
  readonly members: number;
  readonly hasLeader: boolean;
  readonly isLeader: boolean;
  readonly isLearner: boolean;
  /** Whether it has several peers, but none with streams in both directions. False for 0.2.0. */
  readonly isUnreachable: boolean;
}

const get = (url: string, path: string) =>
  httpGet(url, path, { tls: undefined, timeoutMs: PROBE_MS_MAX });

/** Why a pod is not ready; undefined if it is. */
export async function readinessProblem(url: string): Promise<string | undefined> {
  try {
    const { status } = await get(url, "/readyz");
    return status === 200 ? undefined : `/readyz responds with ${status}`;
  } catch (error) {
    return errorText(error);
  }
}

/** Whether a port responds with 200; false also if it is closed. Undefined after a timeout, which proves nothing. */
export async function answerOf(url: string): Promise<boolean | undefined> {
  try {
    return (await get(url, "/readyz")).status === 200;
  } catch (error) {
    return errorText(error).includes("ECONNREFUSED") ? false : undefined;
  }
}

/** Undefined if the member does not respond, or has not started. */
export async function memberMetrics(url: string): Promise<MemberMetrics | undefined> {
  const { text = "" } = (await get(url, "/metrics").catch(() => undefined)) ?? {};
  const members = text.match(/^etcd_network_known_peers\{.* 1$/gm)?.length;
  if (members === undefined) return undefined;
  return {
    members,
    hasLeader: text.includes("\netcd_server_has_leader 1\n"),
    isLeader: text.includes("\netcd_server_is_leader 1\n"),
    isLearner: text.includes("\netcd_server_is_learner 1\n"),
    isUnreachable: members > 2 && text.includes("\netcdx_connected_peers 0\n"),
  };
}
