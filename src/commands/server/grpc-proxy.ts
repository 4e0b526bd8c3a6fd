// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { type Call, command } from "../../cli/command.ts";
import { durationMs, readTls } from "../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import {
  boolFlag,
  durationFlag,
  type Flags,
  type FlagValues,
  int64Flag,
  listFlag,
  textFlag,
  uintFlag,
} from "../../cli/flags/flag.ts";
import type { TlsOptions } from "../../client/index.ts";
import { catchStopSignals } from "../../platform/signals.ts";
import { systemClock } from "../../platform/system-clock.ts";
import {
  cipherProblem,
  cipherWarning,
  grpcKeepalive,
  type TlsConfig,
  tlsCipher,
  tlsRangeProblem,
  tlsVersion,
  tlsVersionProblem,
} from "../../server/config/index.ts";
import { GrpcProxy, type GrpcProxyConfig } from "../../server/proxy/index.ts";
import { openFilesMax } from "../../server/telemetry/index.ts";
import { installCrashHandler } from "./crash-handler.ts";
import { discoveredServers, discoveryFlags } from "./discovery.ts";
import { openProgramLog } from "./program-log.ts";
import { tellServiceManager } from "./tell-service-manager.ts";

const CALLER = "server/grpc-proxy.ts";
/** Open files reserved for the log and the connections to the cluster. */
const FILES_RESERVED = 150;
const SECOND = 1_000_000_000n;
const MINUTE = 60n * SECOND;
const ADDRESS = "127.0.0.1:23790";

const clusterFlags: Flags = {
  endpoints: listFlag("endpoints of the cluster", ["127.0.0.1:2379"]),
  ...discoveryFlags,
  "endpoints-auto-sync-interval": durationFlag(
    "interval for updating the endpoints from the cluster's member list",
    0n,
  ),
  "dial-keepalive-time": durationFlag("idle time before a keepalive ping to the cluster", 0n),
  "dial-keepalive-timeout": durationFlag(
    "timeout for the response to a keepalive ping",
    20n * SECOND,
  ),
  "permit-without-stream": boolFlag("send keepalive pings even without active calls"),
  "max-send-bytes": int64Flag("maximum size of a request to the cluster", 1_572_864n),
  "max-recv-bytes": int64Flag("maximum size of a response from the cluster", 2_147_483_647n),
  cert: textFlag("client certificate for the cluster; must not have a common name"),
  key: textFlag("key for --cert"),
  cacert: textFlag("CA bundle to verify the cluster's certificates with"),
  "insecure-skip-tls-verify": boolFlag("skip verification of the cluster's certificates"),
};

const listenerFlags: Flags = {
  "listen-addr": textFlag("address to listen on", { value: ADDRESS }),
  "metrics-addr": textFlag("additional URL for metrics and health checks"),
  "grpc-keepalive-min-time": durationFlag(
    "minimum interval between keepalive pings of a client",
    5n * SECOND,
  ),
  "grpc-keepalive-interval": durationFlag(
    "idle time before a keepalive ping to a client",
    120n * MINUTE,
  ),
  "grpc-keepalive-timeout": durationFlag(
    "timeout for the response to a keepalive ping",
    20n * SECOND,
  ),
  "max-concurrent-streams": uintFlag(
    "maximum number of concurrent calls per connection",
    4_294_967_295n,
  ),
  "cert-file": textFlag("server certificate for clients"),
  "key-file": textFlag("key for --cert-file"),
  "trusted-ca-file": textFlag("CA bundle to verify client certificates with; makes them mandatory"),
  "client-crl-file": textFlag("certificate revocation list for client certificates"),
  "listen-cipher-suites": listFlag("allowed TLS cipher suites", []),
  "tls-min-version": textFlag("minimum TLS version", { value: "TLS1.2" }),
  "tls-max-version": textFlag("maximum TLS version"),
  "auto-tls": boolFlag("use a self-signed server certificate"),
  "self-signed-cert-validity": uintFlag("validity of the --auto-tls certificate in years", 1n),
  "data-dir": textFlag("directory for the certificate of --auto-tls", { value: "default.proxy" }),
  "enable-pprof": boolFlag("serve profiles at /debug/pprof/"),
};

export const grpcProxy = [
  command({ words: ["grpc-proxy"], summary: "grpc-proxy related command", synopsis: "grpc-proxy" }),
  command({
    words: ["grpc-proxy", "start"],
    summary: "start the grpc proxy",
    examples: ["grpc-proxy start --endpoints=10.0.0.1:2379,10.0.0.2:2379"],
    synopsis: "start",
    flags: {
      ...clusterFlags,
      ...listenerFlags,
      "advertise-client-url": textFlag("address that the proxy advertises to clients", {
        value: ADDRESS,
      }),
      "resolver-prefix": textFlag("key prefix under which proxies register"),
      "resolver-ttl": int64Flag("time to live of the proxy's registration in seconds"),
      namespace: textFlag("prefix added to all keys in the cluster"),
      "experimental-serializable-ordering": boolFlag(
        "never serve a serializable read at an older revision than an earlier response",
      ),
      "experimental-leasing-prefix": textFlag(
        "key prefix under which proxies own keys, to serve linearizable reads from their cache",
      ),
      "experimental-enable-grpc-logging": boolFlag("log every call"),
      debug: boolFlag("enable debug logging"),
    },
    run,
  }),
];

/** Forwards etcd's API to a cluster until a signal arrives. */
async function run({ program, values, words, terminal, environment }: Call): Promise<number> {
  const problem = problemOf(values);
  if (problem !== undefined) {
    terminal.error(`${problem}\n`);
    return ExitCode.error;
  }
  const { logger, flush } = await openProgramLog(terminal, values.bool("debug") ? "debug" : "info");
  logger.log("info", CALLER, "Running: ", { args: ["etcd", ...words] });
  const warning = cipherWarning(values.list("listen-cipher-suites"));
  if (warning !== undefined) logger.log("warn", CALLER, ...warning);
  const address = values.text("listen-addr");
  let proxy: GrpcProxy;
  try {
    proxy = await GrpcProxy.start(
      await configOf(values, program.isExact === true),
      systemClock,
      logger,
    );
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    terminal.error(`${error.message}\n`);
    return ExitCode.error;
  }
  const signals = catchStopSignals(process);
  const lastWords = installCrashHandler(process, logger);
  logger.log("info", CALLER, "started gRPC proxy", { address });
  await tellServiceManager("READY=1", environment, logger);
  const signal = await signals.received;
  await tellServiceManager("STOPPING=1", environment, logger);
  await proxy.close();
  logger.log("info", CALLER, "stop listening gRPC proxy client requests", { address });
  lastWords.release();
  flush();
  signals.finish(signal);
  return ExitCode.success;
}

/** Errors for invalid settings, in etcd's words. */
function problemOf(values: FlagValues): string | undefined {
  const prefix = values.text("resolver-prefix");
  const ttl = values.bigint("resolver-ttl");
  if (prefix !== "" && ttl < 1n) return `invalid resolver-ttl ${ttl}`;
  if (prefix === "" && ttl > 0n) return 'invalid resolver-prefix ""';
  if (prefix !== "" && values.text("advertise-client-url") === "") {
    return 'invalid advertise-client-url ""';
  }
  if (values.bool("auto-tls") && values.bigint("self-signed-cert-validity") === 0n) {
    return "selfSignedCertValidity is invalid,it should be greater than 0";
  }
  const address = values.text("listen-addr");
  if (!/:\d+$/.test(address)) return `listen tcp: address ${address}: missing port in address`;
  return problemOfVersions(values);
}

function problemOfVersions(values: FlagValues): string | undefined {
  for (const name of ["tls-min-version", "tls-max-version"]) {
    const problem = tlsVersionProblem(values.text(name));
    if (problem !== undefined) return `${name} is invalid: ${problem}`;
  }
  const [min, max] = [values.text("tls-min-version"), values.text("tls-max-version")];
  const suites = values.list("listen-cipher-suites");
  return tlsRangeProblem(min, max, suites) ?? cipherProblem(suites);
}

async function configOf(values: FlagValues, isEtcd: boolean): Promise<GrpcProxyConfig> {
  const syncIntervalMs = wholeMs(values, "endpoints-auto-sync-interval");
  const certFile = values.text("cert");
  const prefix = values.text("resolver-prefix");
  return {
    listenAddress: values.text("listen-addr"),
    metricsUrl: values.text("metrics-addr"),
    tls: listenTls(values),
    certificateDirectory: join(values.text("data-dir"), "fixtures", "proxy"),
    cluster: {
      endpoints: await endpointsOf(values),
      client: {
        // Without an interval there are no pings.
        keepaliveTimeMs: wholeMs(values, "dial-keepalive-time") || Number.POSITIVE_INFINITY,
        keepaliveTimeoutMs: wholeMs(values, "dial-keepalive-timeout"),
        keepaliveWithoutCalls: values.bool("permit-without-stream"),
        sendBytesMax: Math.max(Number(values.bigint("max-send-bytes")), 0),
        receiveBytesMax: Math.max(Number(values.bigint("max-recv-bytes")), 0),
      },
      certFile,
      readTls: () => clusterTls(values),
      syncIntervalMs,
    },
    namespace: values.text("namespace"),
    prefixesLocks: !isEtcd,
    advertisedUrl: values.text("advertise-client-url"),
    registration:
      prefix === "" ? undefined : { prefix, ttlSeconds: Number(values.bigint("resolver-ttl")) },
    leasingPrefix: values.text("experimental-leasing-prefix"),
    isOrdered: values.bool("experimental-serializable-ordering"),
    hasProfiles: values.bool("enable-pprof"),
    logsCalls: values.bool("experimental-enable-grpc-logging"),
    keepalive: grpcKeepalive(
      wholeMs(values, "grpc-keepalive-min-time"),
      wholeMs(values, "grpc-keepalive-interval"),
      wholeMs(values, "grpc-keepalive-timeout"),
    ),
    maxConcurrentStreams: Number(values.bigint("max-concurrent-streams")),
    clientsMax: Math.max(openFilesMax() - FILES_RESERVED, 1),
  };
}

function wholeMs(values: FlagValues, name: string): number {
  return Math.max(Math.trunc(durationMs(values, name)), 0);
}

async function endpointsOf(values: FlagValues): Promise<readonly string[]> {
  if (values.text("discovery-srv") === "") return values.list("endpoints");
  return (await discoveredServers(values, values.text("cacert"))).map(({ url }) => url);
}

/** The TLS options for the cluster; undefined without TLS. */
function clusterTls(values: FlagValues): TlsOptions | undefined {
  return readTls({
    cert: values.text("cert"),
    key: values.text("key"),
    cacert: values.text("cacert"),
    insecureTransport: true,
    insecureSkipVerify: values.bool("insecure-skip-tls-verify"),
  });
}

/** The TLS options of the proxy's own port; undefined without TLS. */
function listenTls(values: FlagValues): TlsConfig | undefined {
  const certFile = values.text("cert-file");
  const keyFile = values.text("key-file");
  const trustedCaFile = values.text("trusted-ca-file");
  const hasFiles = certFile !== "" || keyFile !== "" || trustedCaFile !== "";
  if (!hasFiles && !values.bool("auto-tls")) return undefined;
  if (hasFiles && (certFile === "" || keyFile === "")) {
    const text = `KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}]`;
    throw new CommandFailure(ExitCode.error, text);
  }
  const ciphers = values.list("listen-cipher-suites").map((name) => tlsCipher(name) ?? "");
  return {
    certFile,
    keyFile,
    trustedCaFile,
    clientCertFile: "",
    clientKeyFile: "",
    crlFile: values.text("client-crl-file"),
    clientCertAuth: false,
    allowedNames: [],
    allowedHosts: [],
    skipsAddressCheck: true,
    isAuto: !hasFiles,
    autoValidityYears: Number(values.bigint("self-signed-cert-validity")),
    ciphers: ciphers.filter((name) => name !== ""),
    minVersion: tlsVersion(values.text("tls-min-version")) ?? "TLSv1.2",
    maxVersion: tlsVersion(values.text("tls-max-version")) ?? "TLSv1.3",
  };
}
