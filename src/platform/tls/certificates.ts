// SPDX-License-Identifier: Apache-2.0
//
// Creates keys and certificates, for `etcdx init` and `--auto-tls`. All keys are ECDSA P-256.

import {
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  webcrypto,
} from "node:crypto";
import { isIP } from "node:net";
import { x509Library } from "./x509-library.ts";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const SERIAL_BYTES = 16;

export interface Issuer {
  /** PEM. */
  readonly certificate: string;
  readonly key: KeyObject;
}

export interface CertificateRequest {
  readonly subject: { readonly O?: string; readonly CN?: string };
  /** The private key of the subject. */
  readonly key: KeyObject;
  /** `ca` may sign certificates, but no further CA. */
  readonly usage: "ca" | readonly ("serverAuth" | "clientAuth")[];
  /** DNS names and IP addresses. */
  readonly hosts?: readonly string[];
  readonly notBefore: Date;
  readonly notAfter: Date;
  /** Without one, the certificate is self-signed. */
  readonly issuer?: Issuer;
}

export function newKey(): KeyObject {
  return generateKeyPairSync("ec", { namedCurve: ALGORITHM.namedCurve }).privateKey;
}

export function isSupportedKey(key: KeyObject): boolean {
  return key.asymmetricKeyDetails?.namedCurve === "prime256v1";
}

export function keyText(key: KeyObject): string {
  return key.export({ type: "pkcs8", format: "pem" }).toString();
}

/** Returns the certificate as PEM. */
export async function issueCertificate(request: CertificateRequest): Promise<string> {
  const x509 = x509Library();
  const { key, usage, hosts = [], notBefore, notAfter, issuer } = request;
  const subject = new x509.Name(
    Object.entries(request.subject).map(([type, text]) => ({ [type]: [{ utf8String: text }] })),
  );
  const signer = issuer?.key ?? key;
  const { keyCertSign, cRLSign, digitalSignature } = x509.KeyUsageFlags;
  const names = [...new Set(hosts)].map(
    (value) => ({ type: isIP(value) === 0 ? "dns" : "ip", value }) as const,
  );
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: randomBytes(SERIAL_BYTES).toString("hex"),
    subject,
    issuer: issuer ? new x509.X509Certificate(issuer.certificate).subjectName : subject,
    notBefore,
    notAfter,
    publicKey: await publicKeyOf(key),
    signingKey: await signingKeyOf(signer),
    signingAlgorithm: ALGORITHM,
    extensions: [
      ...(usage === "ca"
        ? [
            new x509.KeyUsagesExtension(keyCertSign | cRLSign, true),
            new x509.BasicConstraintsExtension(true, 0, true),
          ]
        : [
            new x509.KeyUsagesExtension(digitalSignature, true),
            new x509.ExtendedKeyUsageExtension(usage.map((one) => x509.ExtendedKeyUsage[one])),
            new x509.BasicConstraintsExtension(false),
          ]),
      ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
      // Strict verifiers, such as Python's since 3.13, require both.
      await x509.SubjectKeyIdentifierExtension.create(await publicKeyOf(key)),
      await x509.AuthorityKeyIdentifierExtension.create(await publicKeyOf(signer)),
    ],
  });
  return `${certificate.toString("pem")}\n`;
}

function publicKeyOf(key: KeyObject): Promise<webcrypto.CryptoKey> {
  const der = createPublicKey(keyText(key)).export({ type: "spki", format: "der" });
  return webcrypto.subtle.importKey("spki", der, ALGORITHM, true, ["verify"]);
}

function signingKeyOf(key: KeyObject): Promise<webcrypto.CryptoKey> {
  const der = key.export({ type: "pkcs8", format: "der" });
  return webcrypto.subtle.importKey("pkcs8", der, ALGORITHM, false, ["sign"]);
}
