// SPDX-License-Identifier: Apache-2.0
//
// The rules for a path whose signatures are correct. A path starts with the peer's certificate and
// ends with a trusted one. A problem is a phrase that continues "the certificate …".

import type { X509Certificate } from "node:crypto";
import { type CertificateFields, fieldsOf } from "./certificate-fields.ts";
import { isWellFormed } from "./certificate-syntax.ts";
import { forbiddenName } from "./name-constraints.ts";

export type Side = "client" | "server";
export type Path = readonly X509Certificate[];

export const EXPIRED = "has expired";
export const NOT_YET_VALID = "is not valid yet";

/** Extended key usages. */
const USAGES = { server: "1.3.6.1.5.5.7.3.1", client: "1.3.6.1.5.5.7.3.2" } as const;
const ANY_USAGE = "2.5.29.37.0";
const RSA_BITS_MIN = 1024;
const KEY_TYPES: ReadonlySet<unknown> = new Set([
  "rsa",
  "ed25519",
  "secp224r1",
  "prime256v1",
  "secp384r1",
  "secp521r1",
]);

export function datesProblem(certificate: X509Certificate, nowMs: number): string | undefined {
  if (nowMs < Date.parse(certificate.validFrom)) return NOT_YET_VALID;
  // A date that cannot be parsed fails both comparisons.
  const isValid =
    nowMs >= Date.parse(certificate.validFrom) && nowMs <= Date.parse(certificate.validTo);
  return isValid ? undefined : EXPIRED;
}

/** A problem of a CA, as one of the certificate that depends on it. */
export function ofAuthority({ subject = "" }: X509Certificate, problem: string): string {
  return `depends on the CA "${subject.replaceAll("\n", ",")}", which ${problem}`;
}

/** Why a certificate may not issue others, if so. */
export function issuerProblem(issuer: X509Certificate, isTrusted: boolean): string | undefined {
  const { isCa, isVersion3, maySign } = fieldsOf(issuer);
  if (!(isVersion3 ? isCa : isTrusted)) return "is not marked as a CA (basic constraints)";
  return maySign ? undefined : "may not sign certificates (key usage)";
}

/** The first problem that `rule` finds, named for the certificate that has it. */
function firstProblem(
  path: Path,
  rule: (certificate: X509Certificate, at: number) => string | undefined,
): string | undefined {
  for (const [at, certificate] of path.entries()) {
    const problem = rule(certificate, at);
    if (problem !== undefined) return at === 0 ? problem : ofAuthority(certificate, problem);
  }
  return undefined;
}

export function pathProblem(path: Path, side: Side, nowMs: number): string | undefined {
  return firstProblem(path, (certificate, at) => {
    const fields = fieldsOf(certificate);
    const bits = certificate.publicKey.asymmetricKeyDetails?.modulusLength ?? RSA_BITS_MIN;
    if (bits < RSA_BITS_MIN) return `has a key of fewer than ${RSA_BITS_MIN} bits`;
    if (at - 1 > fields.pathLengthMax) return "allows fewer CAs below it (path length)";
    return (
      datesProblem(certificate, nowMs) ??
      // Nobody relies on the signature or the policies of a trusted certificate.
      (at === path.length - 1 ? undefined : issuedProblem(fields)) ??
      usageProblem(fields, side) ??
      constraintsProblem(fields, path.slice(0, at)) ??
      (fields.unknownCritical &&
        `has an unsupported critical extension (${fields.unknownCritical})`)
    );
  });
}

function issuedProblem({ signature, needsPolicies }: CertificateFields): string | undefined {
  if (!signature.isSecure) {
    return `is signed with an insecure or unsupported algorithm (${signature.hash})`;
  }
  return needsPolicies ? "requires certificate policies, which are not supported" : undefined;
}

function usageProblem({ usages }: CertificateFields, side: Side): string | undefined {
  if (usages.length === 0 || usages.includes(USAGES[side]) || usages.includes(ANY_USAGE)) return;
  return `is not valid for ${side} authentication (extended key usage)`;
}

function constraintsProblem({ constraints }: CertificateFields, below: Path): string | undefined {
  if (constraints === undefined) return undefined;
  const names = below.flatMap((certificate) => fieldsOf(certificate).names);
  const name = forbiddenName(names, constraints);
  if (name === undefined) return undefined;
  const text = name.kind === "ip" ? "one of its addresses" : JSON.stringify(String(name.bytes));
  return `does not allow ${text} (name constraints)`;
}

/** Why Go could not parse a certificate, if so. */
function parseProblem(certificate: X509Certificate): string | undefined {
  const { asymmetricKeyType, asymmetricKeyDetails } = certificate.publicKey;
  const keyType = asymmetricKeyDetails?.namedCurve ?? asymmetricKeyType;
  if (!KEY_TYPES.has(keyType)) return `has an unsupported type of key (${keyType})`;
  if (certificate.serialNumber.startsWith("-")) return "has a negative serial number";
  const datesMs = Date.parse(certificate.validFrom) + Date.parse(certificate.validTo);
  if (!Number.isNaN(datesMs) && isWellFormed(certificate.raw)) return undefined;
  return "has a field that is not valid DER or X.509";
}

/**
 * Go's objections to the form of a path, on which its security does not depend.
 * @param sent the other certificates that were presented; Go parses all of them
 */
export function formProblem(path: Path, sent: Path): string | undefined {
  const unparsed = firstProblem([...path, ...sent], parseProblem);
  if (unparsed !== undefined) return unparsed;
  return firstProblem(path, (certificate, at) => {
    const { issuer, signature } = fieldsOf(certificate);
    const parent = path[at + 1];
    if (parent === undefined) return undefined;
    if (signature.hasUnusualPss) return "is signed with an unsupported RSA-PSS salt length or mask";
    if (!issuer.equals(fieldsOf(parent).subject))
      return "encodes its CA's name differently than the CA";
    const isRepeated = path.slice(at + 1).some((above) => isSameSubject(above, certificate));
    return isRepeated ? "has the name and key of its CA, but is not itself trusted" : undefined;
  });
}

export function isSameSubject(one: X509Certificate, other: X509Certificate): boolean {
  return (
    fieldsOf(one).subject.equals(fieldsOf(other).subject) &&
    one.subjectAltName === other.subjectAltName &&
    one.publicKey.asymmetricKeyType === other.publicKey.asymmetricKeyType &&
    one.publicKey.equals(other.publicKey)
  );
}
