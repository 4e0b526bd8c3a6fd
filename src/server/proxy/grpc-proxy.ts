// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { hostname } from "node:os";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { ClientOptions } from "../../client/index.ts";
import type { TlsConfig } from "../config/index.ts";
import { collectEndpointMetrics } from "../grpc/index.ts";
import type { CallInfo, CallObserver, Observe } from "../h2/index.ts";
import { GrpcEndpoint, type KeepaliveOptions, type Method } from "../h2/index.ts";
import { createMetricsEndpoint } from "../http/index.ts";
import { answerText, hasSecrets, requestText } from "../json-gateway/index.ts";
import type { HttpHandler } from "../net/index.ts";
import { collectProcessMetrics, MetricRegistry } from "../telemetry/index.ts";
import { certificateNameOf, selfSigned } from "../tls/index.ts";
import { ClusterLink, type ClusterLinkOptions } from "./cluster-link.ts";
import { createHttpPaths } from "./http.ts";
import { KvProxy } from "./kv.ts";
import { Leasing } from "./leasing.ts";
import { Namespace } from "./namespace.ts";
import { Ordering } from "./ordering.ts";
import { Ports } from "./ports.ts";
import { RangeCache } from "./range-cache.ts";
import { Registration } from "./registration.ts";
import { passedOn } from "./services.ts";
import { WatchProxy } from "./watch.ts";

/** Maximum length of a message; the rest is cut off. */
const CHARACTERS_MAX = 4096;

const CALLER = "proxy/grpc-proxy.ts";

/** The configuration of a proxy. */
export interface GrpcProxyConfig {
  /** `host:port`. */
  readonly listenAddress: string;
  /** Address of a separate port for metrics and health; empty for none. */
  readonly metricsUrl: string;
  /** Undefined for a port without TLS. */
  readonly tls: TlsConfig | undefined;
  /** For the self-signed certificate of the proxy. */
  readonly certificateDirectory: string;
  readonly cluster: Omit<ClusterLinkOptions, "logger">;
  /** Prefix of every key in the cluster; empty for none. */
  readonly namespace: string;
  /** Whether the names of locks and elections get that prefix too. */
  readonly prefixesLocks: boolean;
  /** The address shown in the member list instead of the members; empty to show the members. */
  readonly advertisedUrl: string;
  /** The prefix and TTL of the proxies' registration keys; undefined for no registration. */
  readonly registration: { readonly prefix: string; readonly ttlSeconds: number } | undefined;
  /** Prefix of the keys through which proxies own others; empty if they own none. */
  readonly leasingPrefix: string;
  /** Whether serializable reads never show an older revision than responses before them. */
  readonly isOrdered: boolean;
  readonly keepalive: Partial<KeepaliveOptions>;
  readonly maxConcurrentStreams: number;
  /** Maximum number of clients; further ones are rejected. */
  readonly clientsMax: number;
  /** Whether requests and responses are logged. */
  readonly logsCalls: boolean;
  /** Whether profiles are served at `/debug/pprof/`. */
  readonly hasProfiles: boolean;
}

/** Serves etcd's API to clients and forwards the calls to a cluster. */
export class GrpcProxy {
  /** The address for clients, with the real port. */
  port = 0;
  readonly #link: ClusterLink;
  readonly #grpc: GrpcEndpoint;
  readonly #ports: Ports;
  readonly #register: () => Registration | undefined;
  #registration: Registration | undefined;
  readonly #leasing: Leasing | undefined;

  /** Starts listening; rejects if the address, endpoints or certificates are unusable. */
  static async start(given: GrpcProxyConfig, clock: Clock, logger: Logger): Promise<GrpcProxy> {
    const config = await withCertificate(given, clock, logger);
    const proxy = new GrpcProxy(config, clock, logger);
    try {
      proxy.port = await proxy.#ports.listen(config.listenAddress);
      if (config.metricsUrl !== "") await proxy.#ports.listenForHttp(config.metricsUrl);
      proxy.#registration = proxy.#register();
      return proxy;
    } catch (error) {
      await proxy.close();
      throw error;
    }
  }

  private constructor(config: GrpcProxyConfig, clock: Clock, logger: Logger) {
    const link = new ClusterLink({ ...config.cluster, logger });
    this.#link = link;
    const { advertisedUrl: url, tls, clientsMax } = config;
    const namespace = config.namespace === "" ? undefined : new Namespace(config.namespace);
    const watch = new WatchProxy({ link, namespace });
    this.#register = () => {
      const { registration } = config;
      if (registration === undefined) return undefined;
      return new Registration({ ...registration, link, clock, watch, namespace, url, logger });
    };
    if (config.leasingPrefix !== "") {
      const data = new Namespace(config.namespace);
      const leases = new Namespace(config.namespace + config.leasingPrefix);
      this.#leasing = new Leasing({ link, clock, watch, data, leases, logger });
    }
    const itself = { name: hostname(), url };
    const parts = {
      link,
      clock,
      namespace,
      prefixesLocks: config.prefixesLocks,
      cache: new RangeCache(() => clock.monotonicMs()),
      counts: { hits: 0, misses: 0 },
      ordering: config.isOrdered ? new Ordering() : undefined,
      leasing: this.#leasing,
      announced: () => {
        if (url === "") return [];
        const proxies = this.#registration?.proxies ?? [];
        return proxies.length === 0 ? [itself] : proxies;
      },
    };
    const methods = new Map([
      ...new KvProxy(parts).methods(),
      ...passedOn(parts),
      ...watch.methods(),
    ]);
    const registry = new MetricRegistry();
    const http = createHttpPaths({
      link,
      logger,
      itself: () => (url === "" ? undefined : clientOfItself(url, tls)),
      metrics: createMetricsEndpoint(registry),
      hasProfiles: config.hasProfiles,
      port: () => this.port,
    });
    this.#grpc = endpointOf(config, methods, clock, logger, http);
    collectMetrics(registry, { ...parts, watch, grpc: this.#grpc });
    this.#ports = new Ports(this.#grpc, http, { tls, clientsMax, logger });
  }

  /** Closes all connections. */
  async close(): Promise<void> {
    await Promise.all([this.#registration?.close(), this.#leasing?.close()]);
    this.#grpc.close();
    this.#link.close();
    await this.#ports.close();
  }
}

function endpointOf(
  config: GrpcProxyConfig,
  methods: ReadonlyMap<string, Method>,
  clock: Clock,
  logger: Logger,
  http: HttpHandler,
): GrpcEndpoint {
  return new GrpcEndpoint({
    methods,
    observers: config.logsCalls ? [callLog(logger)] : [],
    clock,
    http,
    limits: { maxConcurrentStreams: config.maxConcurrentStreams },
    keepalive: config.keepalive,
    certificateNameOf,
    onProtocolError: (peerAddress, code, reason) => {
      const fields = { "remote-addr": peerAddress, code, reason };
      logger.log("warn", CALLER, "client broke the HTTP/2 protocol or a limit", fields);
    },
  });
}

interface MetricSources {
  readonly clock: Clock;
  readonly grpc: GrpcEndpoint;
  readonly cache: RangeCache;
  readonly counts: { readonly hits: number; readonly misses: number };
  readonly watch: WatchProxy;
}

function collectMetrics(registry: MetricRegistry, sources: MetricSources): void {
  const { clock, grpc, cache, counts, watch } = sources;
  registry.collect("etcd_grpc_proxy_cache_hits_total", () => counts.hits);
  registry.collect("etcd_grpc_proxy_cache_keys_total", () => cache.size);
  registry.collect("etcd_grpc_proxy_cache_misses_total", () => counts.misses);
  registry.collect("etcd_grpc_proxy_events_coalescing_total", () => watch.sharedEvents);
  registry.collect("etcd_grpc_proxy_watchers_coalescing_total", () => watch.shared);
  collectEndpointMetrics(registry, grpc);
  collectProcessMetrics(registry, clock);
}

/** How the proxy calls itself, with its own certificate. */
function clientOfItself(url: string, tls: TlsConfig | undefined): ClientOptions {
  const endpoints = [url];
  if (tls === undefined) return { endpoints };
  const { certFile, keyFile, trustedCaFile, isAuto } = tls;
  return {
    endpoints,
    tls: {
      certificate: readFileSync(certFile),
      key: readFileSync(keyFile),
      ...(trustedCaFile === "" ? {} : { authorities: readFileSync(trustedCaFile) }),
      insecureSkipVerify: isAuto,
    },
  };
}

async function withCertificate(
  config: GrpcProxyConfig,
  clock: Clock,
  logger: Logger,
): Promise<GrpcProxyConfig> {
  const { tls, certificateDirectory: directory, listenAddress } = config;
  if (tls?.isAuto !== true) return config;
  const paths = await selfSigned({
    directory,
    hosts: [listenAddress.replace(/:[^:]*$/, "").replace(/^\[|\]$/g, "")],
    validityYears: tls.autoValidityYears,
    nowMs: clock.unixMs(),
    logger,
  });
  return { ...config, tls: { ...tls, ...paths } };
}

/** Logs requests and responses; never those about users, which contain passwords. */
function callLog(logger: Logger): Observe {
  return (call) => (hasSecrets(call.path) ? undefined : new CallLog(call, logger));
}

class CallLog implements CallObserver {
  readonly #path: string;
  readonly #logger: Logger;
  readonly #fields: Readonly<Record<string, string>>;

  constructor({ path, peerAddress }: CallInfo, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
    const slash = path.lastIndexOf("/");
    this.#fields = {
      "grpc.service": path.slice(1, slash),
      "grpc.method": path.slice(slash + 1),
      "peer.address": peerAddress,
    };
  }

  received(message: Uint8Array): void {
    const content = requestText(this.#path, message, CHARACTERS_MAX);
    const text = "received payload logged as grpc.request.content field";
    this.#logger.log("info", CALLER, text, { "grpc.request.content": content, ...this.#fields });
  }

  answered(message: Uint8Array): void {
    const content = answerText(this.#path, message, CHARACTERS_MAX);
    const text = "returned response payload logged as grpc.response.content field";
    this.#logger.log("info", CALLER, text, { "grpc.response.content": content, ...this.#fields });
  }

  ended(code: number, message: string): void {
    if (code === 0) return;
    const fields = { "grpc.response.error": message, "grpc.code": code, ...this.#fields };
    this.#logger.log("info", CALLER, "call failed", fields);
  }
}
