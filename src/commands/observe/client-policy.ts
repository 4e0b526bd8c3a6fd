// SPDX-License-Identifier: Apache-2.0
//
// Which clients a voter with TLS accepts. etcd shows only its command line, and an option that is absent
// there may be set by a variable. So a command line without allowed host names proves nothing: see ADR 80.

import { isSecureUrl } from "../../base/secure-url.ts";
import { httpGet } from "../../client/index.ts";
import type { Setup } from "./setup-file.ts";

/** The flags in the text of `/debug/vars`. The last occurrence of a flag counts, as in etcd. */
export function commandLineFlags(variables: string): ReadonlyMap<string, string> {
  const words = /"cmdline": ?\[.*\]/.exec(variables)?.[0] ?? "";
  const flags = words.matchAll(
    /"--?(?:experimental-)?([a-z][\w-]*)(?:(?:=|", ?"(?!-\D))([^"]*))?/g,
  );
  return new Map(Array.from(flags, ([, name = "", value = "true"]) => [name, value]));
}

/** Undefined if the voter uses no TLS, or if the observer cannot see or apply its policy. */
export async function clientPolicy(
  flags: ReadonlyMap<string, string>,
  clientUrls: readonly string[],
  timeoutMs: number,
): Promise<Setup["clientPolicy"]> {
  const url = clientUrls.find(isSecureUrl);
  if (url === undefined) return undefined;
  const allowedHosts = flags.get("client-cert-allowed-hostname");
  const authority = flags.get("trusted-ca-file");
  if (authority && !flags.has("config-file")) {
    // The observer has the peers' CA, but none of the voter's files.
    const isApplicable =
      authority === flags.get("peer-trusted-ca-file") &&
      flags.get("client-cert-auth") === "true" &&
      !flags.get("client-crl-file");
    return isApplicable && allowedHosts ? { allowedHosts } : undefined;
  }
  // The request has no credentials, and only its status is used.
  const tls = { insecureSkipVerify: true };
  const anonymous = await httpGet(url, "/version", { tls, timeoutMs }).catch(() => undefined);
  return anonymous?.status === 200 ? { allowedHosts: undefined } : undefined;
}
