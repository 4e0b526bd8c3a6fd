// SPDX-License-Identifier: Apache-2.0

import type { Settings } from "./settings.ts";

export type TlsVersion = "TLSv1.2" | "TLSv1.3";

/** TLS for one kind of port: for clients, or for members. */
export interface TlsConfig {
  readonly certFile: string;
  readonly keyFile: string;
  /** For connections that this member opens; by default `certFile` and `keyFile`. */
  readonly clientCertFile: string;
  readonly clientKeyFile: string;
  readonly trustedCaFile: string;
  readonly crlFile: string;
  /** Whether clients must have a certificate. */
  readonly clientCertAuth: boolean;
  /** If not empty, a client's certificate must contain one of these names. */
  readonly allowedNames: readonly string[];
  readonly allowedHosts: readonly string[];
  /** Whether a client's certificate may lack the address that the client connects from. */
  readonly skipsAddressCheck: boolean;
  /** Whether the member creates a self-signed certificate. */
  readonly isAuto: boolean;
  /** Lifetime of that certificate, in years. */
  readonly autoValidityYears: number;
  /** OpenSSL's names; empty for Go's defaults. They do not apply to TLS 1.3. */
  readonly ciphers: readonly string[];
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
}

const versions: ReadonlyMap<string, TlsVersion> = new Map([
  ["TLS1.2", "TLSv1.2"],
  ["TLS1.3", "TLSv1.3"],
]);

/** Go's names of the suites that OpenSSL offers. Those of TLS 1.3 have no effect. */
const ciphers: ReadonlyMap<string, string> = new Map([
  ["TLS_RSA_WITH_AES_128_CBC_SHA", "AES128-SHA"],
  ["TLS_RSA_WITH_AES_256_CBC_SHA", "AES256-SHA"],
  ["TLS_RSA_WITH_AES_128_CBC_SHA256", "AES128-SHA256"],
  ["TLS_RSA_WITH_AES_128_GCM_SHA256", "AES128-GCM-SHA256"],
  ["TLS_RSA_WITH_AES_256_GCM_SHA384", "AES256-GCM-SHA384"],
  ["TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "ECDHE-ECDSA-AES128-SHA"],
  ["TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "ECDHE-ECDSA-AES256-SHA"],
  ["TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", "ECDHE-ECDSA-AES128-SHA256"],
  ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256"],
  ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384"],
  ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305"],
  ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "ECDHE-ECDSA-CHACHA20-POLY1305"],
  ["TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "ECDHE-RSA-AES128-SHA"],
  ["TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE-RSA-AES256-SHA"],
  ["TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "ECDHE-RSA-AES128-SHA256"],
  ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256"],
  ["TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE-RSA-AES256-GCM-SHA384"],
  ["TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305"],
  ["TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "ECDHE-RSA-CHACHA20-POLY1305"],
  ["TLS_AES_128_GCM_SHA256", ""],
  ["TLS_AES_256_GCM_SHA384", ""],
  ["TLS_CHACHA20_POLY1305_SHA256", ""],
]);
/** Go's names of the suites that Node's OpenSSL lacks. */
const UNAVAILABLE =
  /^TLS_(?:(?:ECDHE_)?RSA_WITH_(?:RC4_128|3DES_EDE_CBC)|ECDHE_ECDSA_WITH_RC4_128)_SHA$/;
export const cipherNames: readonly string[] = [...ciphers.keys()];

/** Node's name for etcd's `TLS1.2`; undefined for an unknown version. */
export function tlsVersion(name: string): TlsVersion | undefined {
  return versions.get(name);
}

/** OpenSSL's name for Go's: empty for suites of TLS 1.3, undefined for unknown ones. */
export function tlsCipher(name: string): string | undefined {
  return ciphers.get(name);
}

/** The error if this version is not available; an empty text is valid. */
export function tlsVersionProblem(version: string): string | undefined {
  if (version === "" || versions.has(version)) return undefined;
  return `unexpected TLS version "${version}" (must be one of: TLS1.2, TLS1.3)`;
}

/** The error if versions and cipher suites contradict each other, in etcd's words. */
export function tlsRangeProblem(
  min: string,
  max: string,
  suites: readonly string[],
): string | undefined {
  if (max !== "" && min > max) return `min version (${min}) is greater than max version (${max})`;
  if (min === "TLS1.3" && suites.length > 0) {
    return "cipher suites cannot be configured when only TLS1.3 is enabled";
  }
  return undefined;
}

const SKIPPED = "skipping TLS cipher suites that etcdx does not have";
const ONLY_TLS_13 =
  "the TLS cipher suites have no effect, since none is for TLS 1.2, which stays enabled with its default suites; to disable TLS 1.2, replace the list with --tls-min-version=TLS1.3";

/** The warning about a valid list, with the suites that it concerns. */
export function cipherWarning(
  suites: readonly string[],
): [text: string, fields: { "cipher-suites": readonly string[] }] | undefined {
  const skipped = unavailableCiphers(suites);
  if (skipped.length > 0) return [SKIPPED, { "cipher-suites": skipped }];
  const isIgnored = suites.length > 0 && suites.every((name) => ciphers.get(name) === "");
  return isIgnored ? [ONLY_TLS_13, { "cipher-suites": suites }] : undefined;
}

/** Those that etcd knows and this server cannot offer. */
function unavailableCiphers(suites: readonly string[]): string[] {
  return suites.filter((name) => UNAVAILABLE.test(name));
}

/** The error for the first unknown cipher suite, or for a list of which nothing would be left. */
export function cipherProblem(suites: readonly string[]): string | undefined {
  const unknown = suites.find((name) => !ciphers.has(name) && !UNAVAILABLE.test(name));
  if (unknown !== undefined) return `unexpected TLS cipher suite "${unknown}"`;
  const [skipped] = unavailableCiphers(suites);
  if (skipped === undefined || suites.some((name) => ciphers.get(name))) return undefined;
  return `etcdx does not have the TLS cipher suite "${skipped}": add one with AES or ChaCha20 for TLS 1.2`;
}

export function readTls(settings: Settings): {
  readonly clientTls: TlsConfig;
  readonly peerTls: TlsConfig;
} {
  const names = settings.list("cipher-suites").map((name) => ciphers.get(name) ?? "");
  const shared = {
    autoValidityYears: Number(settings.integer("self-signed-cert-validity")),
    ciphers: names.filter((name) => name !== ""),
    minVersion: versions.get(settings.text("tls-min-version")) ?? "TLSv1.2",
    maxVersion: versions.get(settings.text("tls-max-version")) ?? "TLSv1.3",
  };
  return {
    clientTls: {
      ...shared,
      ...filesOf(settings, ""),
      crlFile: settings.text("client-crl-file"),
      clientCertAuth: settings.bool("client-cert-auth"),
      allowedNames: settings.list("client-cert-allowed-cn"),
      allowedHosts: settings.list("client-cert-allowed-hostname"),
      // Clients come from anywhere; only members have fixed addresses.
      skipsAddressCheck: true,
      isAuto: settings.bool("auto-tls"),
    },
    peerTls: {
      ...shared,
      ...filesOf(settings, "peer-"),
      crlFile: settings.text("peer-crl-file"),
      clientCertAuth: settings.bool("peer-client-cert-auth"),
      allowedNames: settings.list("peer-cert-allowed-cn"),
      allowedHosts: settings.list("peer-cert-allowed-hostname"),
      skipsAddressCheck: settings.bool("peer-skip-client-san-verification"),
      isAuto: settings.bool("peer-auto-tls"),
    },
  };
}

function filesOf(settings: Settings, prefix: "" | "peer-") {
  return {
    certFile: settings.text(`${prefix}cert-file`),
    keyFile: settings.text(`${prefix}key-file`),
    clientCertFile: settings.text(`${prefix}client-cert-file`),
    clientKeyFile: settings.text(`${prefix}client-key-file`),
    trustedCaFile: settings.text(`${prefix}trusted-ca-file`),
  };
}
