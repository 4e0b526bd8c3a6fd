// SPDX-License-Identifier: Apache-2.0

import { REDIRECT_REASONS, type ServingState } from "../../core/replica/index.ts";
import { Redirector } from "../grpc/index.ts";
import type { MemberBase } from "./base.ts";

/** Undefined without `--redirect-clients`. */
export function buildRedirector({
  config,
  member: { loop, quotaGate },
  metrics,
  clock,
  timers,
  logger,
}: MemberBase): Redirector | undefined {
  if (!config.redirectsClients) return undefined;
  const servingState = (): ServingState =>
    loop.servingState === "serving" && quotaGate.isBehindOthers ? "compacting" : loop.servingState;
  const reasons = Object.keys(REDIRECT_REASONS);
  metrics.collectEach("etcdx_redirecting_clients", (emit) => {
    for (const reason of reasons) emit(Number(reason === servingState()), reason);
  });
  const counter = metrics.labeledCounter("etcdx_redirected_calls_total");
  // Prometheus sees no increase in the first sample of a series.
  for (const reason of reasons) counter.child(reason);
  return new Redirector({
    loop,
    servingState,
    electionTimeoutMs: config.electionTimeoutMs,
    redirected: (reason) => counter.child(reason).inc(),
    clock,
    timers,
    logger,
  });
}
