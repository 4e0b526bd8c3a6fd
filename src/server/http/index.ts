// SPDX-License-Identifier: Apache-2.0
/**
 * The HTTP endpoints of a client listener: health, probes, version, metrics, profiles and traces.
 *
 * Invariants: browsers of other origins and unknown host names are rejected where the configuration
 * says so; an endpoint that fails responds with an error, and never crashes the member.
 *
 * Not here: the API as JSON (`server/json-gateway`), the port for members (`server/peers`).
 */

export { isFixedHost } from "./access-control.ts";
export { createHttpHandler, type Endpoints } from "./handler.ts";
export type { AlarmName, HealthSource, ServerVersions } from "./health-source.ts";
export { memberEndpoints } from "./member-endpoints.ts";
export { createMetricsEndpoint } from "./metrics.ts";
export { createProfileEndpoints } from "./profiles.ts";
export { Protocols } from "./protocols.ts";
export { RecentCalls } from "./recent-calls.ts";
export { RecentEvents } from "./recent-events.ts";
export { allowOnly, type Endpoint, type Http1Endpoint, respond, respondError } from "./respond.ts";
export type { TraceSources } from "./trace-pages.ts";
export { createVersionEndpoint } from "./version.ts";
