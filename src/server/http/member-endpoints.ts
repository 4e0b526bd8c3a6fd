// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { Status } from "../../core/raft/index.ts";
import type { MetricRegistry } from "../telemetry/index.ts";
import { createDebugVars } from "./debug-vars.ts";
import type { Endpoints } from "./handler.ts";
import { createHealthEndpoint } from "./health-path.ts";
import type { HealthSource } from "./health-source.ts";
import { createMetricsEndpoint } from "./metrics.ts";
import { createProbeEndpoints } from "./probes.ts";
import { createProfileEndpoints } from "./profiles.ts";
import { createTracePages, type TraceSources } from "./trace-pages.ts";
import { createVersionEndpoint } from "./version.ts";

export interface MemberEndpointsOptions {
  readonly source: HealthSource;
  readonly metrics: MetricRegistry;
  readonly logger: Logger;
  readonly raft: { status(): Status };
  /** Whether profiles are served. */
  readonly hasProfiles: boolean;
  /** Recent calls and log lines, if they are recorded. */
  readonly traces?: TraceSources | undefined;
}

/** What a member tells of itself over HTTP. */
export function memberEndpoints(options: MemberEndpointsOptions): Endpoints {
  const { source, metrics, logger, raft, traces } = options;
  return new Map([
    ["/health", createHealthEndpoint(source, metrics, logger)],
    ["/version", createVersionEndpoint(source)],
    ["/metrics", createMetricsEndpoint(metrics)],
    ["/debug/vars", createDebugVars(() => raft.status())],
    ...(options.hasProfiles ? createProfileEndpoints() : []),
    ...(traces === undefined ? [] : createTracePages(traces)),
    ...createProbeEndpoints(source, metrics, logger),
  ]);
}
