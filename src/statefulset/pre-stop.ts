// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { type TerminationStep, terminationStep } from "../core/scaling/index.ts";
import { answerOf, memberMetrics } from "./probes.ts";
import { serveStatus } from "./status-server.ts";

/** 30 s less than the pods' grace period, which leaves the server time to stop. */
const WAIT_MS_MAX = 150_000;
/** For how long each finding must hold before the server stops. */
const STEADY_MS_MIN: Readonly<Record<TerminationStep, number>> = {
  // Longer than a server stays ready after its hook has ended; Services drop the pod meanwhile.
  stop: 3000,
  // Longer than an election.
  "no quorum": 10_000,
  // An overloaded cluster may still have its quorum.
  unknown: 60_000,
  wait: Number.POSITIVE_INFINITY,
};
const PAUSE_MS = 500;

export interface PreStopOptions {
  readonly ordinal: number;
  readonly metricsUrls: readonly string[];
  /** On its port, each pod responds while it is terminating. */
  readonly statusUrl: URL;
}

/** Waits until the server of this terminating pod may stop. Returns false if the time is up. */
export async function awaitStop(options: PreStopOptions): Promise<boolean> {
  const server = await serveStatus(options.statusUrl, () => ({
    kind: "done",
    text: "terminating",
  }));
  try {
    const endMs = performance.now() + WAIT_MS_MAX;
    let steady = { step: "wait", sinceMs: 0 };
    for (; performance.now() < endMs; await delay(PAUSE_MS)) {
      const startMs = performance.now();
      const step = await nextStep(options);
      if (step !== steady.step) steady = { step, sinceMs: startMs };
      if (startMs - steady.sinceMs >= STEADY_MS_MIN[step]) return true;
    }
    return false;
  } finally {
    server.close().closeAllConnections();
  }
}

async function nextStep({
  ordinal,
  metricsUrls,
  statusUrl,
}: PreStopOptions): Promise<TerminationStep> {
  const statusUrls = metricsUrls.map((url) => `http://${new URL(url).hostname}:${statusUrl.port}`);
  const metricsOf = (at: number) => memberMetrics(metricsUrls[at] ?? "");
  const [own, readiness, termination] = await Promise.all([
    metricsOf(ordinal),
    Promise.all(metricsUrls.map(answerOf)),
    Promise.all(statusUrls.map(answerOf)),
  ]);
  const ready = ordinalsWith(readiness, true);
  const known = own ?? (ready[0] === undefined ? undefined : await metricsOf(ready[0]));
  return terminationStep({
    own: ordinal,
    members: known?.members ?? metricsUrls.length,
    ready,
    terminating: [...ordinalsWith(termination, true), ordinal],
    notTerminating: ordinalsWith(termination, false).filter((at) => at !== ordinal),
    // A member that has not started has no metrics.
    isOutsideQuorum: own ? own.isLearner || !own.hasLeader : readiness[ordinal] === false,
  });
}

function ordinalsWith(answers: readonly (boolean | undefined)[], wanted: boolean): number[] {
  return answers.flatMap((answer, at) => (answer === wanted ? at : []));
}
