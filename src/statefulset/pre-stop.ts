// SPDX-License-Identifier: Apache-2.0
//
// The preStop hook of a member's pod (ADR 59).
//
// Kubernetes terminates pods without regard to the quorum: a rolling update takes pod 2 while pod 1
// is down, and a replaced StatefulSet takes all three together. A termination cannot be refused, but
// the server gets SIGTERM only after this hook has ended. So the hook polls every pod's metrics port,
// and ends when the members that stay are a quorum. It has no time limit.
//
// Each hook also listens on a port, by which the others see that its pod is terminating. For example,
// all three pods are terminating. Pod 0 counts on the higher pods, and stops. Pod 1 can count only on
// pod 2, so it waits until the new pod 0 is ready. Pod 2 waits for both. If the release was
// uninstalled, no new pod will come. The pods look the same in both cases, so a waiting hook asks the
// Kubernetes API (`pod-fate.ts`).
//
// `core/scaling/termination.ts` has the decision. This file observes, and measures for how long a
// finding has held.

import { setTimeout as delay } from "node:timers/promises";
import { type Fate, type TerminationView, terminationStep } from "../core/scaling/index.ts";
import { type MemberMetrics, memberMetrics, type ProbeResult, probe } from "./probes.ts";
import { serveStatus } from "./status-server.ts";

const PAUSE_MS = 500;

export interface PreStopOptions {
  readonly ordinal: number;
  readonly metricsUrls: readonly string[];
  /** The URL that a terminating pod serves, so that other pods can detect it. All use the same port. */
  readonly statusUrl: URL;
  readonly fate: () => Promise<Fate>;
}

export interface PreStopTime {
  nowMs(): number;
  pause(ms: number): Promise<unknown>;
}

/** Waits until the server of this terminating pod may stop, and returns the reason. */
export async function awaitStop(
  options: PreStopOptions,
  time: PreStopTime = { nowMs: () => performance.now(), pause: delay },
): Promise<string> {
  // A restarted kubelet runs the hook again, while the first may still have the port.
  // If the hook failed for that, the server would stop.
  const terminating = { kind: "done", text: "terminating" } as const;
  const server = await serveStatus(options.statusUrl, () => terminating).catch(() => undefined);
  try {
    let steady = { finding: "", sinceMs: 0 };
    let committed = Number.POSITIVE_INFINITY;
    for (; ; await time.pause(PAUSE_MS)) {
      // Before the probes, whose results must be fresh. An ordinary restart does not need the API.
      const fate = ["", "replaceable"].includes(steady.finding) ? "unknown" : await options.fate();
      const startMs = time.nowMs();
      const { metrics, ...pods } = await observe(options);
      const isCommitting = metrics !== undefined && metrics.committed > committed;
      committed = metrics?.committed ?? committed;
      const { finding, steadyMs } = terminationStep({ ...pods, isCommitting, fate });
      if (finding !== steady.finding) steady = { finding, sinceMs: startMs };
      if (startMs - steady.sinceMs >= steadyMs) return finding;
    }
  } finally {
    server?.close().closeAllConnections();
  }
}

type Observation = Omit<TerminationView, "isCommitting" | "fate"> & {
  /** Of this pod's server. */
  readonly metrics: MemberMetrics | undefined;
};

async function observe({ ordinal, metricsUrls, statusUrl }: PreStopOptions): Promise<Observation> {
  const readinessOf = (url: string, at: number) => (at === ordinal ? undefined : probe(url));
  const terminationOf = (url: string, at: number) =>
    at === ordinal ? "ok" : probe(`http://${new URL(url).hostname}:${statusUrl.port}`);
  const [others, termination] = await Promise.all([
    Promise.all(metricsUrls.map(readinessOf)),
    Promise.all(metricsUrls.map(terminationOf)),
  ]);
  // Last, because probes of blocked ports take seconds, in which a connected peer may stop.
  const { result, metrics } = await observeOwn(metricsUrls[ordinal]);
  const readiness = others.map((each, at) => (at === ordinal ? result : each));
  const ready = ordinalsWith(readiness, "ok");
  const readyUrl = metricsUrls[ready[0] ?? -1];
  const known = metrics ?? (readyUrl === undefined ? undefined : await memberMetrics(readyUrl));
  const learners = metrics ? metrics.members - metrics.voters : 0;
  return {
    own: ordinal,
    voters: known?.voters ?? metricsUrls.length,
    ready,
    unready: ordinalsWith(readiness, "failing"),
    terminating: ordinalsWith(termination, "ok"),
    notTerminating: ordinalsWith(termination, "refused"),
    // A member that has not started has no metrics.
    isOutsideQuorum: metrics ? metrics.isLearner || !metrics.hasLeader : result !== "silent",
    connectedVoters: (metrics?.connectedPeers ?? 0) - learners,
    metrics,
  };
}

/** Asks on loopback, which needs no DNS, unless the server does not listen there. */
async function observeOwn(
  url: string | undefined,
): Promise<{ result: ProbeResult; metrics?: MemberMetrics | undefined }> {
  // kubectl scale has added this pod, which is no member.
  if (url === undefined) return { result: "refused" };
  const at = async (each: string) => {
    const [result, metrics] = await Promise.all([probe(each), memberMetrics(each)]);
    return { result, metrics };
  };
  const local = await at(Object.assign(new URL(url), { hostname: "127.0.0.1" }).origin);
  return local.result === "refused" ? at(url) : local;
}

function ordinalsWith(results: readonly (string | undefined)[], wanted: ProbeResult): number[] {
  return results.flatMap((result, at) => (result === wanted ? at : []));
}
