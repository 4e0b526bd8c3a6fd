// SPDX-License-Identifier: Apache-2.0

import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import type { TLSSocket } from "node:tls";
import { addressesOf, namesOf } from "../../platform/name-resolver.ts";
import { EXPIRED } from "../../platform/tls/certificate-path.ts";
import { presentedWith } from "../../platform/tls/chain-verifier.ts";
import { hasNameFor } from "../../platform/tls/server-name.ts";
import type { TlsConfig } from "../config/index.ts";
import { unmappedAddress } from "../net/index.ts";
import type { Identity } from "./identity-files.ts";
import { remoteRejection } from "./remote-alert.ts";

export type CallerRules = Pick<
  TlsConfig,
  "clientCertAuth" | "trustedCaFile" | "allowedNames" | "allowedHosts" | "skipsAddressCheck"
>;

/**
 * Whether clients need a certificate: as in etcd, a list of trusted CAs is enough to require it.
 */
export function demandsCertificate({ clientCertAuth, trustedCaFile }: CallerRules): boolean {
  return clientCertAuth || trustedCaFile !== "";
}

const NO_CERTIFICATE = "the client did not send a certificate";
const WHOSE = "the client's";

/** Node's error for a failed handshake. */
export interface HandshakeError extends Error {
  readonly code?: string;
  /** The text of OpenSSL. */
  readonly reason?: string;
}

/** Why a handshake failed, in plain words. */
export function handshakeProblem(error: HandshakeError, socket: TLSSocket): string {
  if (error.code === "ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE") return NO_CERTIFICATE;
  if (socket.authorizationError) {
    return `OpenSSL rejected ${WHOSE} certificate (${socket.authorizationError})`;
  }
  const distrust = remoteRejection(error);
  return distrust === undefined
    ? `TLS handshake failed: ${error.reason ?? error.message}`
    : `the client does not trust this member's certificate (${distrust})`;
}

/** Why a connection is refused, in plain words; undefined if it is accepted. */
export async function refusalOfCaller(
  socket: TLSSocket,
  rules: CallerRules,
  { isRevoked, verifiers, sessions }: Pick<Identity, "isRevoked" | "verifiers" | "sessions">,
): Promise<string | undefined> {
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) {
    return demandsCertificate(rules) ? NO_CERTIFICATE : undefined;
  }
  const chain = presentedWith(certificate);
  if (demandsCertificate(rules)) {
    const handshake = { isResumed: socket.isSessionReused() };
    const problem = socket.authorized
      ? verifiers.client.problemDespiteOpenSsl(chain, handshake)
      : verifiers.client.problem(chain, handshake);
    if (problem !== undefined) return `${WHOSE} certificate ${problem}`;
    // OpenSSL does not verify a resumed session again.
    if (Date.parse(certificate.validTo) < Date.now()) return `${WHOSE} certificate ${EXPIRED}`;
    sessions.dependOn(chain.slice(1));
  }
  return (
    refusalOfSerials(chain, isRevoked, WHOSE) ??
    refusalOfNames(certificate, rules, WHOSE) ??
    (await refusalOfAddress(socket, certificate, rules))
  );
}

/** As in etcd, a revocation list applies to every certificate that was sent. */
export function refusalOfSerials(
  chain: readonly X509Certificate[],
  isRevoked: Identity["isRevoked"],
  whose: string,
): string | undefined {
  const found = chain.find((certificate, at) => isRevoked(certificate, at === 0));
  if (found === undefined) return undefined;
  return found === chain[0]
    ? `${whose} certificate is revoked`
    : `a CA certificate in ${whose} chain is revoked (serial ${found.serialNumber})`;
}

/** Why the names in a certificate are not allowed, if so; `whose` is the side that shows it. */
export function refusalOfNames(
  certificate: X509Certificate,
  { allowedNames, allowedHosts }: Pick<CallerRules, "allowedNames" | "allowedHosts">,
  whose: string,
): string | undefined {
  const name = commonNameOf(certificate);
  if (allowedNames.length > 0 && !allowedNames.includes(name)) {
    return `the common name "${name}" of ${whose} certificate is not allowed`;
  }
  const isFor = (host: string): boolean => isForHost(certificate, host);
  if (allowedHosts.length === 0 || allowedHosts.some(isFor)) return undefined;
  return `none of the host names of ${whose} certificate is allowed (${certificate.subjectAltName})`;
}

/** By Go's rules: the common name is no host, and a wildcard is a whole part of a name. */
function isForHost(certificate: X509Certificate, host: string): boolean {
  const options = { subject: "never", partialWildcards: false } as const;
  const found = isIP(host) === 0 ? certificate.checkHost(host, options) : certificate.checkIP(host);
  return found !== undefined || hasNameFor(certificate.subjectAltName, host);
}

/** The last common name, as in Go; empty without one. */
export function commonNameOf(certificate: X509Certificate): string {
  // `subject` is escaped text; this is the unescaped value.
  const name: unknown = certificate.toLegacyObject().subject?.CN;
  return String((Array.isArray(name) ? name.at(-1) : name) ?? "");
}

/** A certificate with addresses or host names has to match the client's address. */
async function refusalOfAddress(
  { remoteAddress = "" }: TLSSocket,
  certificate: X509Certificate,
  { skipsAddressCheck }: CallerRules,
): Promise<string | undefined> {
  const names = certificate.subjectAltName ?? "";
  const hosts = [...names.matchAll(/\bDNS:([^,\s]+)/g)].map(([, host = ""]) => host);
  const isForAnybody = hosts.length === 0 && !names.includes("IP Address:");
  if (skipsAddressCheck || remoteAddress === "" || isForAnybody) return undefined;
  const address = unmappedAddress(remoteAddress);
  if (certificate.checkIP(address) !== undefined) return undefined;
  if (hosts.length > 0 && (await isAmongHosts(address, hosts))) return undefined;
  return `the client's certificate is not valid for its address ${address} (${names})`;
}

/** How addresses and names belong together; lookups that fail have no results. */
export interface Resolver {
  readonly namesOf: (address: string) => Promise<readonly string[]>;
  readonly addressesOf: (host: string) => Promise<readonly string[]>;
}

/** Here, unlike for a server's name, a wildcard stands for any number of parts. */
export async function isAmongHosts(
  address: string,
  hosts: readonly string[],
  resolver: Resolver = systemResolver,
): Promise<boolean> {
  const wildcards = hosts.filter((host) => host.startsWith("*.")).map((host) => host.slice(1));
  const names = hosts.filter((host) => !host.startsWith("*."));
  const isNamed = (own: string): boolean =>
    names.includes(own) || wildcards.some((ending) => own.endsWith(ending));
  // Concurrently: a certificate may also name members whose lookups time out.
  const checks = [
    resolver.namesOf(address).then((found) => found.some(isNamed)),
    ...names.map(async (host) => (await resolver.addressesOf(host)).includes(address)),
  ];
  const matches = checks.map(async (check) => (await check) || Promise.reject());
  return Promise.any(matches).catch(() => false);
}

const systemResolver: Resolver = {
  namesOf: async (address) => (await namesOf(address)).map((name) => name.replace(/\.$/, "")),
  addressesOf: async (host) =>
    (await addressesOf(host).catch(() => [])).map((each) => each.address),
};
