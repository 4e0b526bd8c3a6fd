// SPDX-License-Identifier: Apache-2.0
//
// OpenSSL looks for the issuer of a certificate by its name, and tries one. Without key identifiers,
// as older tools write certificates, it is misled when two authorities have the same name, or when
// an authority has the name of its certificate. Go tries them all by their signatures, and so do
// these functions, for certificates that a trusted authority has issued itself (ADR 25).

import { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { errorCode } from "../base/system-error.ts";
import { x509Library } from "./x509-library.ts";

const MISLED: ReadonlySet<string> = new Set([
  "CERT_SIGNATURE_FAILURE",
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
]);

/** Extended key usages. */
const USAGES = { server: "1.3.6.1.5.5.7.3.1", client: "1.3.6.1.5.5.7.3.2" } as const;
const ANY_USAGE = "2.5.29.37.0";

/** Go rejects signatures with MD5 and SHA-1. */
const STRONG_HASHES: ReadonlySet<unknown> = new Set(["SHA-256", "SHA-384", "SHA-512"]);
/** OpenSSL's security level 1, which all other certificates must meet. */
const RSA_BITS_MIN = 1024;
/** Key usage, alternative names, basic constraints and extended key usage. */
const KNOWN_CRITICAL: ReadonlySet<string> = new Set([
  "2.5.29.15",
  "2.5.29.17",
  "2.5.29.19",
  "2.5.29.37",
]);
/** They are not evaluated here, so a certificate that has them is left to OpenSSL. */
const NAME_CONSTRAINTS = "2.5.29.30";

/**
 * Whether OpenSSL refused the certificate of a server or client with this code although one of the
 * authorities has issued it. When in doubt, it was right.
 */
export function isSignedByTrustedCa(
  code: unknown,
  certificate: X509Certificate,
  authorities: readonly X509Certificate[],
  side: keyof typeof USAGES,
): boolean {
  if (!MISLED.has(String(code))) return false;
  // Signatures first: a stranger's certificate never reaches the parser.
  const issuers = authorities.filter(
    (each) => each.ca && certificate.checkIssued(each) && certificate.verify(each.publicKey),
  );
  try {
    return (
      issuers.some((issuer) => isAcceptable(issuer, side)) &&
      isAcceptable(certificate, side) &&
      hasStrongSignature(certificate)
    );
  } catch {
    // What cannot be parsed stays rejected.
    return false;
  }
}

function isAcceptable({ raw, publicKey }: X509Certificate, side: keyof typeof USAGES): boolean {
  const x509 = x509Library();
  const parsed = new x509.X509Certificate(new Uint8Array(raw));
  const nowMs = Date.now();
  if (nowMs < parsed.notBefore.getTime() || nowMs > parsed.notAfter.getTime()) return false;
  if ((publicKey.asymmetricKeyDetails?.modulusLength ?? RSA_BITS_MIN) < RSA_BITS_MIN) return false;
  const usages = parsed.getExtension(x509.ExtendedKeyUsageExtension)?.usages;
  if (usages?.every((usage) => usage !== USAGES[side] && usage !== ANY_USAGE)) return false;
  return parsed.extensions.every(
    ({ type, critical }) => type !== NAME_CONSTRAINTS && (!critical || KNOWN_CRITICAL.has(type)),
  );
}

/** The signature of a trusted CA's own certificate does not matter, that of a leaf does. */
function hasStrongSignature({ raw }: X509Certificate): boolean {
  const parsed = new (x509Library().X509Certificate)(new Uint8Array(raw));
  const algorithm: { name?: string; hash?: { name?: string } } = parsed.signatureAlgorithm;
  return algorithm.name === "Ed25519" || STRONG_HASHES.has(algorithm.hash?.name);
}

/** Corrects OpenSSL's verdict on a server before Node acts on it; names are still checked. */
export function overrideTlsVerifyError(
  socket: TLSSocket,
  authorities: () => readonly X509Certificate[],
): void {
  socket.prependOnceListener("secure", () => {
    const handle: unknown = Reflect.get(socket, "_handle");
    if (typeof handle !== "object" || handle === null || !("verifyError" in handle)) return;
    if (typeof handle.verifyError !== "function") return;
    const error: unknown = handle.verifyError();
    if (!(error instanceof Error)) return;
    // Before Node 26, a look at `getPeerX509Certificate` leaves nothing for Node's own check.
    const { raw } = socket.getPeerCertificate();
    if (raw === undefined) return;
    const certificate = new X509Certificate(raw);
    const isWrong = isSignedByTrustedCa(errorCode(error), certificate, authorities(), "server");
    if (isWrong) handle.verifyError = () => null;
  });
}
