// SPDX-License-Identifier: Apache-2.0
//
// The connections to a bucket. By itself, AWS's SDK uses no proxy, and trusts only Node's list of CAs.

import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { isIP } from "node:net";
import tls from "node:tls";
import { eitherCase, needsNoProxy } from "./no-proxy.ts";
import { systemAuthorities } from "./tls/system-authorities.ts";

/** The SDK's own settings. */
const POOL = { keepAlive: true, maxSockets: 50 };
const LOOPBACK = ["localhost", "127.0.0.0/8", "::1/128"];

let agents: { readonly httpAgent: http.Agent; readonly httpsAgent: https.Agent } | undefined;

/** They must be instances: given options, the SDK sends large bodies through an agent without them. */
export function s3Agents(endpoint: string | undefined) {
  if (agents !== undefined) return agents;
  const proxyEnv = proxyVariables(process.env, endpoint);
  const trust = endpoint?.startsWith("http:")
    ? {}
    : { secureContext: tls.createSecureContext({ ca: authorities() }) };
  agents = {
    httpAgent: new http.Agent({ ...POOL, proxyEnv }),
    httpsAgent: new https.Agent({ ...POOL, ...trust, proxyEnv }),
  };
  return agents;
}

/** Node's own CAs, which include `NODE_EXTRA_CA_CERTS`, the system's, and `AWS_CA_BUNDLE`. */
export function authorities(): (string | Buffer)[] {
  const bundle = unlessUnreadable(() => readFileSync(process.env["AWS_CA_BUNDLE"] ?? ""));
  return [...tls.getCACertificates("default"), ...unlessUnreadable(systemAuthorities), ...bundle];
}

/** A variable may be meant for other programs, and must not stop the uploads to a trusted server. */
function unlessUnreadable(read: () => Buffer | undefined): Buffer[] {
  try {
    const file = read();
    return file === undefined ? [] : [file];
  } catch {
    return [];
  }
}

/**
 * The variables in the form in which Node reads them as Go does: a proxy needs no scheme, loopback is
 * never proxied, and an exception may be a network or stand for its subdomains.
 */
export function proxyVariables(
  environment: NodeJS.ProcessEnv,
  endpoint: string | undefined,
): NodeJS.ProcessEnv {
  const proxy = (name: string): string => {
    const url = eitherCase(environment, name).replace(/^(?!\w+:\/\/|$)/, "http://");
    // Go ignores an invalid URL. Node would throw an error that quotes its password.
    return URL.canParse(url) ? url : "";
  };
  const exceptions = [
    ...LOOPBACK,
    ...eitherCase(environment, "NO_PROXY")
      .split(",")
      .map((item) => item.trim()),
  ].filter(Boolean);
  const host = URL.canParse(endpoint ?? "")
    ? new URL(endpoint ?? "").hostname.replace(/^\[|\]$/g, "")
    : "";
  // Node knows no networks, so the decision for an IP address is made here.
  const isExcepted = isIP(host) !== 0 && needsNoProxy(environment, host, "");
  if (isExcepted || exceptions.includes("*") || exceptions.includes(host)) return {};
  const names = exceptions.flatMap((item) => (/^\w/.test(item) ? [item, `.${item}`] : [item]));
  return {
    HTTP_PROXY: proxy("HTTP_PROXY"),
    HTTPS_PROXY: proxy("HTTPS_PROXY"),
    NO_PROXY: names.join(","),
  };
}
