// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { goJsonString } from "../../base/go-json.ts";
import {
  Client,
  type ClientOptions,
  httpGet,
  isRpcError,
  WatchSession,
} from "../../client/index.ts";
import {
  allowOnly,
  createProfileEndpoints,
  type Endpoint,
  respond,
  respondError,
} from "../http/index.ts";
import type { HttpHandler, HttpResponse } from "../net/index.ts";
import type { ClusterLink } from "./cluster-link.ts";

const CALLER = "proxy/http.ts";
/** The key that health checks read, as etcd's do. */
const KEY = Buffer.from("a");
const READ_MS_MAX = 1000;
const WATCH_MS_MAX = 3000;
const METRICS_MS_MAX = 10_000;
const TEXT = "text/plain; charset=utf-8";

export interface HttpPathsDependencies {
  readonly link: ClusterLink;
  /** How the proxy calls itself; undefined without an address. */
  readonly itself: () => ClientOptions | undefined;
  /** The proxy's own metrics. */
  readonly metrics: Endpoint;
  /** Whether profiles are served on the gRPC port. */
  readonly hasProfiles: boolean;
  readonly port: () => number;
  readonly logger: Logger;
}

/** The HTTP endpoints: health and metrics, of the cluster and of the proxy itself. */
export function createHttpPaths(dependencies: HttpPathsDependencies): HttpHandler {
  const { link, itself, metrics, hasProfiles, port, logger } = dependencies;
  const profiles: ReadonlyMap<string, Endpoint> = hasProfiles
    ? createProfileEndpoints()
    : new Map();
  const ofCluster = (): Promise<string> => link.with(faultOfReading);
  const paths: ReadonlyMap<string, Endpoint> = new Map([
    ["/metrics", (_request, response) => clusterMetrics(link, response)],
    ["/health", healthOf(ofCluster, logger)],
    ["/proxy/metrics", metrics],
    ["/proxy/health", healthOf(() => faultOfItself(itself()), logger)],
  ]);
  return async (request, response) => {
    const [path = "", query = ""] = (request.url ?? "/").split("?");
    // The separate port for metrics does not serve profiles.
    const isAtPort = request.socket.localPort === port();
    const endpoint = paths.get(path) ?? (isAtPort ? profiles.get(path) : undefined);
    try {
      if (endpoint === undefined) respondError(response, 404, "404 page not found");
      else await endpoint(request, response, new URLSearchParams(query));
    } catch (error) {
      logger.log("error", CALLER, "request failed", { path, error: errorText(error) });
      if (response.headersSent) response.destroy();
      else respondError(response, 500, "Internal server error");
    }
  };
}

/** Concurrent requests share one response. */
function healthOf(check: () => Promise<string>, logger: Logger): Endpoint {
  let running: Promise<string> | undefined;
  return async (request, response) => {
    if (!allowOnly("GET", request, response)) return;
    running ??= check().finally(() => {
      running = undefined;
    });
    const reason = await running;
    const output = `{"health":"${reason === ""}","reason":${goJsonString(reason)}}`;
    if (reason === "") return respond(response, 200, TEXT, output);
    respondError(response, 503, output);
    logger.log("warn", CALLER, "/health error", { output, "status-code": 503 });
  };
}

/** Why the key cannot be read; empty if it can, or if permission is denied. */
async function faultOfReading(client: Client): Promise<string> {
  try {
    await client.call(KVService.range, { key: KEY }, { deadlineMs: Date.now() + READ_MS_MAX });
    return "";
  } catch (error) {
    const isDenied = isRpcError(error, rpcErrors.permissionDenied);
    return isDenied ? "" : `GET ERROR:${errorText(error)}`;
  }
}

async function faultOfItself(options: ClientOptions | undefined): Promise<string> {
  if (options === undefined) return "no connection to proxy";
  const client = new Client(options);
  const late = new AbortController();
  const timeout = Promise.withResolvers<string>();
  try {
    const fault = await faultOfReading(client);
    if (fault !== "") return fault;
    const session = new WatchSession(client, { signal: late.signal });
    const timer = setTimeout(() => timeout.resolve("WATCH TIMEOUT"), WATCH_MS_MAX);
    const watching = session.watch({ key: KEY }).then(() => "");
    return await Promise.race([watching, timeout.promise]).finally(() => clearTimeout(timer));
  } finally {
    late.abort();
    client.close();
  }
}

/** The metrics of one member, unchanged. */
async function clusterMetrics(link: ClusterLink, response: HttpResponse): Promise<void> {
  const { endpoints, tls } = link;
  const endpoint = endpoints[Math.floor(Math.random() * endpoints.length)] ?? "";
  const options = { tls, timeoutMs: METRICS_MS_MAX };
  const metrics = await httpGet(endpoint, "/metrics", options).catch(() => undefined);
  if (metrics === undefined) return respondError(response, 500, "Internal server error");
  respond(response, 200, "text/plain; version=0.0.4", metrics.text);
}
