// SPDX-License-Identifier: Apache-2.0

import { onTestFinished } from "vitest";
import { silentLogger } from "../../../base/contracts/logger.ts";
import { GrpcProxy, type GrpcProxyConfig } from "../index.ts";

/** A proxy on a free port, until the running test has finished. */
export async function startProxy(
  endpoints: readonly string[],
  config: Partial<GrpcProxyConfig> = {},
): Promise<GrpcProxy> {
  const clock = { monotonicMs: () => performance.now(), unixMs: () => Date.now() };
  const whole: GrpcProxyConfig = {
    listenAddress: "127.0.0.1:0",
    metricsUrl: "",
    tls: undefined,
    certificateDirectory: "",
    cluster: {
      endpoints,
      client: {},
      certFile: "",
      readTls: () => undefined,
      syncIntervalMs: 0,
    },
    namespace: "",
    prefixesLocks: true,
    advertisedUrl: "",
    registration: undefined,
    isOrdered: false,
    leasingPrefix: "",
    keepalive: {},
    maxConcurrentStreams: 100,
    clientsMax: 10,
    logsCalls: false,
    hasProfiles: false,
    ...config,
  };
  const proxy = await GrpcProxy.start(whole, clock, silentLogger);
  onTestFinished(() => proxy.close());
  return proxy;
}
