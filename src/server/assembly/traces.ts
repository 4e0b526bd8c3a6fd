// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { ServerConfig } from "../config/index.ts";
import type { Observe } from "../h2/index.ts";
import { RecentCalls, RecentEvents, type TraceSources } from "../http/index.ts";
import { hasSecrets, requestText } from "../json-gateway/index.ts";
import type { ReplicaLoop } from "../replica/index.ts";
import type { Tracing } from "../tracing/index.ts";

/** Maximum length of a request on a page; the rest is cut off. */
const CHARACTERS_MAX = 1024;

/** Receivers of traces. */
export interface CallTraces {
  readonly traces: TraceSources | undefined;
  readonly tracing: Tracing | undefined;
}

/** The data of `/debug/requests` and `/debug/events`, which exist at log level debug. */
export function traceSources({ logging }: ServerConfig, clock: Clock): TraceSources | undefined {
  if (logging.level !== "debug") return undefined;
  return {
    calls: new RecentCalls(clock),
    events: new RecentEvents(clock),
    describe: (path, request) =>
      hasSecrets(path) ? undefined : requestText(path, request, CHARACTERS_MAX),
  };
}

/** Observers of calls; usually none. */
export function callObservers({ traces, tracing }: CallTraces, { turns }: ReplicaLoop): Observe[] {
  return [traces?.calls.observe, tracing?.observer(turns)].filter((each) => each !== undefined);
}
