// SPDX-License-Identifier: Apache-2.0
//
// What a pod's metrics port shows, without credentials.

import { errorText } from "../base/error-text.ts";
import { seriesOf, valueIn } from "../base/prometheus-text.ts";
import { httpGet } from "../client/index.ts";

const PROBE_MS_MAX = 3000;

export interface MemberMetrics {
  /** With learners. */
  readonly members: number;
  readonly voters: number;
  readonly hasLeader: boolean;
  readonly isLeader: boolean;
  readonly isLearner: boolean;
  /** Peers with streams in both directions. */
  readonly connectedPeers: number | undefined;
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

/** `silent` is a timeout or a failed lookup, which proves nothing. */
export type ProbeResult = "ok" | "failing" | "refused" | "silent";

/** A CORRUPT alarm makes every member unready, although they still vote. */
export async function probe(url: string): Promise<ProbeResult> {
  try {
    return (await get(url, "/readyz?exclude=data_corruption")).status === 200 ? "ok" : "failing";
  } catch (error) {
    return errorText(error).includes("ECONNREFUSED") ? "refused" : "silent";
  }
}

/** Undefined if the member does not respond, or has not started. */
export async function memberMetrics(url: string): Promise<MemberMetrics | undefined> {
  const { text = "" } = (await get(url, "/metrics").catch(() => undefined)) ?? {};
  const lines = text.split("\n");
  const members = seriesOf(lines, "etcd_network_known_peers").filter(
    ({ value }) => value === 1,
  ).length;
  if (members === 0) return undefined;
  const sample = (name: string) => valueIn(lines, name);
  return {
    members,
    voters: sample("etcdx_voters") ?? members,
    hasLeader: sample("etcd_server_has_leader") === 1,
    isLeader: sample("etcd_server_is_leader") === 1,
    isLearner: sample("etcd_server_is_learner") === 1,
    connectedPeers: sample("etcdx_connected_peers"),
  };
}
