// SPDX-License-Identifier: Apache-2.0
//
// Which clients a voter with TLS accepts. etcd shows only its command line, and an option that is absent
// there may be set by a variable. So a command line can restrict the port, but never opens its keys: see ADR 80.

import { isSecureUrl } from "../../base/secure-url.ts";
import { errorCode } from "../../base/system-error.ts";
import { httpGet } from "../../client/index.ts";
import type { Setup } from "./setup-file.ts";

const OPEN = { allowedHosts: undefined };
/** Error codes of a request that no server has responded to; the last is the timeout's. */
const DOWN = /^(ECONNREFUSED|E(HOST|NET)UNREACH|ENOTFOUND|EAI_AGAIN|ABORT_ERR)$/;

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
  return (await askAnonymously(url, timeoutMs)) === "accepted" ? OPEN : undefined;
}

/**
 * The policy at a later start, which has no client credentials and so cannot read host names again.
 * Voters that are down, or still wait for a quorum, change nothing.
 */
export async function renewedPolicy(
  stored: Setup["clientPolicy"],
  clientUrls: readonly string[],
  timeoutMs: number,
): Promise<Setup["clientPolicy"]> {
  if (stored?.allowedHosts !== undefined) return stored;
  const urls = clientUrls.filter(isSecureUrl);
  const results = await Promise.all(urls.map((url) => askAnonymously(url, timeoutMs)));
  if (results.includes("rejected")) return undefined;
  return results.includes("accepted") ? OPEN : stored;
}

async function askAnonymously(url: string, timeoutMs: number) {
  // The request has no credentials, and only its status is used.
  const tls = { insecureSkipVerify: true };
  try {
    const { status } = await httpGet(url, "/version", { tls, timeoutMs });
    return status === 200 ? "accepted" : "rejected";
  } catch (error) {
    // A timeout has its code in the cause.
    const code = errorCode(error) ?? errorCode(error instanceof Error ? error.cause : undefined);
    return DOWN.test(code ?? "") ? "down" : "rejected";
  }
}
