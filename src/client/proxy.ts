// SPDX-License-Identifier: Apache-2.0

import { splitHostPort } from "../base/host-port.ts";
import { type Environment, eitherCase, needsNoProxy } from "../platform/no-proxy.ts";
import type { Endpoint } from "./endpoint.ts";

/** An HTTP proxy that supports CONNECT. */
export interface HttpProxy {
  /** `host:port`. */
  readonly address: string;
  /** `user:password`; undefined for none. */
  readonly credentials: string | undefined;
}

/** gRPC's default port, and its equivalent in the list of exceptions. */
const PORT_DEFAULT = "443";

/**
 * The proxy for each of a client's endpoints, according to `HTTPS_PROXY` and `NO_PROXY` (also in
 * lower case) as in Go's gRPC library. If the first one needs none, none of them gets one.
 */
export function proxiesFor(
  endpoints: readonly Pick<Endpoint, "address" | "target">[],
  environment: Environment,
): readonly (HttpProxy | undefined)[] {
  const proxy = parseProxy(eitherCase(environment, "HTTPS_PROXY"));
  if (proxy === undefined) return endpoints.map(() => undefined);
  const isProxied = (address: string): boolean => {
    const { host, port } = splitHostPort(address) ?? {
      host: address.replace(/^\[|\]$/g, ""),
      port: "",
    };
    return !needsNoProxy(environment, host, port || PORT_DEFAULT);
  };
  if (!isProxied(endpoints[0]?.address ?? "")) return endpoints.map(() => undefined);
  return endpoints.map(({ address, target }) =>
    target.startsWith("unix:") || !isProxied(address) ? undefined : proxy,
  );
}

/** Its scheme is ignored: the connection to the proxy never uses TLS. */
function parseProxy(text: string): HttpProxy | undefined {
  const parts = /^(?:[a-z][a-z\d+.-]*:\/\/)?(?:([^/?#]*)@)?([^/?#]+)/i.exec(text);
  const [, user, host = ""] = parts ?? [];
  if (host === "") return undefined;
  const address = splitHostPort(host) === undefined ? `${host}:${PORT_DEFAULT}` : host;
  if (user === undefined) return { address, credentials: undefined };
  const [, name = "", password = ""] = /^([^:]*):?(.*)$/s.exec(user) ?? [];
  try {
    const credentials = `${decodeURIComponent(name)}:${decodeURIComponent(password)}`;
    return { address, credentials };
  } catch {
    return undefined;
  }
}
