// SPDX-License-Identifier: Apache-2.0

import { webcrypto, X509Certificate } from "node:crypto";
import type { Extension } from "@peculiar/x509";
import { expect, test } from "vitest";
import { isSignedByTrustedCa } from "./tls-verify-override.ts";
import { x509Library } from "./x509-library.ts";

const x509 = x509Library();
const HOUR_MS = 3_600_000;
const CURVE = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const MISLED = "CERT_SIGNATURE_FAILURE";
const EMPTY_SEQUENCE = Uint8Array.of(0x30, 0);
const isCa = new x509.BasicConstraintsExtension(true, undefined, true);
const serverOnly = new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]);
const unknownCritical = new x509.Extension("1.2.3.4", true, EMPTY_SEQUENCE);
const nameConstraints = new x509.Extension("2.5.29.30", false, EMPTY_SEQUENCE);
const noSigning = new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true);
/** The bytes of a critical flag, of the name constraints' ID and of ECDSA with SHA-1, as mere data. */
const lookalike = new x509.Extension(
  "1.2.3.5",
  false,
  Buffer.from("040e0101ff04551d1e2a8648ce3d0401", "hex"),
);

interface Made {
  readonly extensions?: readonly Extension[];
  readonly hours?: readonly [from: number, to: number];
  readonly hash?: string;
  readonly rsaBits?: number;
}

async function make(
  { extensions = [], hours = [-1, 1], hash = "SHA-256", rsaBits }: Made,
  signer?: webcrypto.CryptoKey,
) {
  const rsa = { name: "RSASSA-PKCS1-v1_5", hash, publicExponent: Uint8Array.of(1, 0, 1) };
  const algorithm = rsaBits === undefined ? CURVE : { ...rsa, modulusLength: rsaBits };
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const made = await x509.X509CertificateGenerator.create({
    subject: signer === undefined ? "CN=ca" : "CN=leaf",
    issuer: "CN=ca",
    notBefore: new Date(Date.now() + hours[0] * HOUR_MS),
    notAfter: new Date(Date.now() + hours[1] * HOUR_MS),
    publicKey: keys.publicKey,
    signingKey: signer ?? keys.privateKey,
    signingAlgorithm: { ...CURVE, hash },
    extensions: [...extensions],
  });
  return { certificate: new X509Certificate(made.toString("pem")), key: keys.privateKey };
}

async function isOverridden(leaf: Made, ca: Made = {}, code = MISLED): Promise<boolean> {
  const [other, issuer] = [
    await make({ extensions: [isCa] }),
    await make({ extensions: [isCa], ...ca }),
  ];
  const { certificate } = await make(leaf, issuer.key);
  return isSignedByTrustedCa(code, certificate, [other.certificate, issuer.certificate], "client");
}

test("a certificate of the second CA with one name is accepted, whatever bytes its fields hold", async () => {
  expect(await isOverridden({})).toBe(true);
  expect(await isOverridden({ extensions: [lookalike] }, { extensions: [isCa, lookalike] })).toBe(
    true,
  );
});

test.each<[string, Made, Made?, string?]>([
  ["an expired certificate", { hours: [-2, -1] }],
  ["a certificate that is not valid yet", { hours: [1, 2] }],
  ["a server's certificate", { extensions: [serverOnly] }],
  ["an unknown critical extension", { extensions: [unknownCritical] }],
  ["a signature with SHA-1", { hash: "SHA-1" }],
  ["a short RSA key", { rsaBits: 512 }],
  ["an expired CA", {}, { hours: [-2, -1] }],
  ["an issuer that is no CA", {}, { extensions: [] }],
  ["a CA that may not sign certificates", {}, { extensions: [isCa, noSigning] }],
  ["a CA for servers", {}, { extensions: [isCa, serverOnly] }],
  ["a CA with name constraints", {}, { extensions: [isCa, nameConstraints] }],
  ["a CA with an unknown critical extension", {}, { extensions: [isCa, unknownCritical] }],
  ["any other error of OpenSSL", {}, {}, "CERT_REVOKED"],
])("OpenSSL's rejection stands for %s", async (_, leaf, ca, code) => {
  expect(await isOverridden(leaf, ca, code)).toBe(false);
});

test("OpenSSL's rejection stands for an untrusted CA with a trusted name", async () => {
  const [trusted, forged] = [
    await make({ extensions: [isCa] }),
    await make({ extensions: [isCa] }),
  ];
  const { certificate } = await make({}, forged.key);
  for (const shown of [certificate, forged.certificate]) {
    expect(isSignedByTrustedCa(MISLED, shown, [trusted.certificate], "client")).toBe(false);
  }
});
