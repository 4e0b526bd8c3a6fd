// SPDX-License-Identifier: Apache-2.0
//
// The preStop hook of a member's pod (ADR 59).
//
// Kubernetes terminates pods without regard to the quorum: a rolling update takes pod 2 while pod 1
// is down, and a replaced StatefulSet takes all three together. A termination cannot be refused, but
// the server gets SIGTERM only after this hook has ended. So the hook polls every pod's metrics port,
// and ends when the members that stay are a quorum. The pod's grace period is its time limit.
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
  // The other pods take the status 503, which a waiting status has, for a terminating pod.
  const terminating = { kind: "wait", text: "terminating" } as const;
  // A restarted kubelet runs the hook again, while the first may still have the port.
  // If the hook failed for that, the server would stop.
  const server = await serveStatus(options.statusUrl, () => terminating).catch(() => undefined);
  try {
    let steady = { finding: "", sinceMs: 0 };
    for (; ; await time.pause(PAUSE_MS)) {
      // Before the probes, whose results must be fresh. An ordinary restart does not need the API.
      const fate = ["", "replaceable"].includes(steady.finding) ? "unknown" : await options.fate();
      const startMs = time.nowMs();
      const { finding, steadyMs } = terminationStep({ ...(await observe(options)), fate });
      if (finding !== steady.finding) steady = { finding, sinceMs: startMs };
      if (startMs - steady.sinceMs >= steadyMs) return finding;
    }
  } finally {
    server?.close().closeAllConnections();
  }
}

async function observe(options: PreStopOptions): Promise<Omit<TerminationView, "fate">> {
  const { ordinal, metricsUrls, statusUrl } = options;
  const statusOf = (url: string) => probe(`http://${new URL(url).hostname}:${statusUrl.port}`);
  const [{ result, metrics }, readiness, termination] = await Promise.all([
    observeOwn(metricsUrls[ordinal]),
    Promise.all(metricsUrls.map(probe)),
    Promise.all(metricsUrls.map(statusOf)),
  ]);
  const ready = ordinalsWith(
    readiness.map((each, at) => (at === ordinal ? result : each)),
    "ok",
  );
  const readyUrl = metricsUrls[ready[0] ?? -1];
  const known = metrics ?? (readyUrl === undefined ? undefined : await memberMetrics(readyUrl));
  return {
    own: ordinal,
    voters: known?.voters ?? metricsUrls.length,
    ready,
    terminating: ordinalsWith(termination, "failing"),
    notTerminating: ordinalsWith(termination, "refused"),
    // A member that has not started has no metrics.
    isOutsideQuorum: metrics ? metrics.isLearner || !metrics.hasLeader : result !== "silent",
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

function ordinalsWith(results: readonly ProbeResult[], wanted: ProbeResult): number[] {
  return results.flatMap((result, at) => (result === wanted ? at : []));
}
