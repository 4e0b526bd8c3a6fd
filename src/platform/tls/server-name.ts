// SPDX-License-Identifier: Apache-2.0

import { isIP, SocketAddress } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";

/** If there are more names than this, they are counted instead of listed. */
const NAMES_TOLD_MAX = 100;

/**
 * Whether a certificate is valid for a host by Go's rules: only subject alternative names count,
 * while Node also accepts the common name. Undefined if it is, else an error in Go's words.
 */
export function serverNameProblem(host: string, peer: PeerCertificate): Error | undefined {
  const { subject, subjectaltname } = peer;
  const nameless = { ...peer, subject: { ...subject, CN: "" } };
  if (checkServerIdentity(host, nameless) === undefined) return undefined;
  if (hasNameFor(subjectaltname, host)) return undefined;
  const isLegacy = subjectaltname === undefined && isPattern(subject.CN, host);
  const reason = isLegacy
    ? "certificate relies on legacy Common Name field, use SANs instead"
    : reasonOf(host, subjectaltname ?? "");
  return new Error(`tls: failed to verify certificate: x509: ${reason}`);
}

/**
 * Whether one of the DNS names in Node's text of alternative names matches a host name. Unlike Node
 * and OpenSSL, Go allows a wildcard before a single label, as in `*.etcd`.
 */
export function hasNameFor(names: string | undefined, host: string): boolean {
  if (isIP(host) !== 0 || !/^[\w-]+(?:\.[\w-]+)+\.?$/.test(host)) return false;
  // Node escapes the commas within a name.
  const isMatch = (name: string): boolean =>
    name.startsWith("DNS:") && isPattern(name.slice(4), host);
  return names?.split(", ").some(isMatch) ?? false;
}

function isPattern(pattern: string | readonly string[] | undefined, host: string): boolean {
  if (typeof pattern !== "string" || pattern === "") return false;
  const parts = host.replace(/\.$/, "").toLowerCase().split(".");
  const wanted = pattern.toLowerCase().split(".");
  const isPart = (part: string, at: number): boolean =>
    part === parts[at] || (at === 0 && part === "*");
  return wanted.length === parts.length && wanted.every(isPart);
}

function reasonOf(host: string, names: string): string {
  const isAddress = isIP(host) !== 0;
  const kind = isAddress ? "IP Address:" : "DNS:";
  const fitting = names.split(", ").filter((name) => name.startsWith(kind));
  const told = fitting.map((name) => shortest(name.slice(kind.length)));
  if (told.length === 0) {
    return isAddress
      ? `cannot validate certificate for ${host} because it doesn't contain any IP SANs`
      : `certificate is not valid for any names, but wanted to match ${host}`;
  }
  if (told.length >= NAMES_TOLD_MAX) {
    const what = isAddress ? "IP SANs" : "names";
    return `certificate is valid for ${told.length} ${what}, but none matched ${host}`;
  }
  return `certificate is valid for ${told.join(", ")}, not ${host}`;
}

/** An IPv6 address in its usual form; anything else unchanged. */
function shortest(name: string): string {
  return isIP(name) === 6 ? new SocketAddress({ address: name, family: "ipv6" }).address : name;
}
