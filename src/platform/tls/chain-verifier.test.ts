// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { webcrypto, X509Certificate } from "node:crypto";
import type { Extension } from "@peculiar/x509";
import { expect, test, vi } from "vitest";
import { ChainVerifier, UNKNOWN_CA } from "./chain-verifier.ts";
import { x509Library } from "./x509-library.ts";

const x509 = x509Library();
const HOUR_MS = 3_600_000;
const CURVE = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const EMPTY_SEQUENCE = Uint8Array.of(0x30, 0);
const isCa = new x509.BasicConstraintsExtension(true, undefined, true);
const serverOnly = new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]);
const unknownCritical = new x509.Extension("1.2.3.4", true, EMPTY_SEQUENCE);
const emptyConstraints = new x509.Extension("2.5.29.30", false, EMPTY_SEQUENCE);
/** Permits only the DNS name `a`. */
const onlyA = new x509.Extension("2.5.29.30", true, Buffer.from("3007a0053003820161", "hex"));
const named = (value: string) => new x509.SubjectAlternativeNameExtension([{ type: "dns", value }]);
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
  readonly keys?: webcrypto.CryptoKeyPair;
}

async function make(
  { extensions = [], hours = [-1, 1], hash = "SHA-256", rsaBits, keys: given }: Made,
  signer?: webcrypto.CryptoKey,
) {
  const rsa = { name: "RSASSA-PKCS1-v1_5", hash, publicExponent: Uint8Array.of(1, 0, 1) };
  const algorithm = rsaBits === undefined ? CURVE : { ...rsa, modulusLength: rsaBits };
  const keys = given ?? (await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]));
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
  return { certificate: new X509Certificate(made.toString("pem")), key: keys.privateKey, keys };
}

const verifierOf = (...trusted: { certificate: X509Certificate }[]): ChainVerifier =>
  new ChainVerifier("client", () => trusted.map(({ certificate }) => certificate));

async function problemOf(leaf: Made, ca: Made = {}): Promise<string | undefined> {
  const other = await make({ extensions: [isCa] });
  const issuer = await make({ extensions: [isCa], ...ca });
  return verifierOf(other, issuer).problem([(await make(leaf, issuer.key)).certificate]);
}

test.each<[string, Made, Made?]>([
  ["the second CA of one name", {}],
  ["any bytes in its fields", { extensions: [lookalike] }, { extensions: [isCa, lookalike] }],
  ["a permitted name", { extensions: [named("x.a")] }, { extensions: [isCa, onlyA] }],
])("a certificate is accepted with %s", async (_, leaf, ca) => {
  expect(await problemOf(leaf, ca)).toBeUndefined();
});

test.each<[string, Made, Made?]>([
  ["has expired", { hours: [-2, -1] }],
  ["is not valid yet", { hours: [1, 2] }],
  ["is not valid for client authentication", { extensions: [serverOnly] }],
  ["has an unsupported critical extension (1.2.3.4)", { extensions: [unknownCritical] }],
  ["an extension occurs twice", { extensions: [lookalike, lookalike] }],
  ["insecure or unsupported algorithm (SHA-1)", { hash: "SHA-1" }],
  ["has a key of fewer than 1024 bits", { rsaBits: 512 }],
  ['depends on the CA "CN=ca", which has expired', {}, { hours: [-2, -1] }],
  ["which is not marked as a CA", {}, { extensions: [unknownCritical] }],
  ["which may not sign certificates", {}, { extensions: [isCa, noSigning] }],
  ["which is not valid for client authentication", {}, { extensions: [isCa, serverOnly] }],
  ['which does not allow "xa"', { extensions: [named("xa")] }, { extensions: [isCa, onlyA] }],
  ["invalid name constraints", {}, { extensions: [isCa, emptyConstraints] }],
  ["which has an unsupported critical extension", {}, { extensions: [isCa, unknownCritical] }],
])("a rejection names its cause: %s", async (cause, leaf, ca) => {
  expect(await problemOf(leaf, ca)).toContain(cause);
});

test("an untrusted CA with a trusted name is unknown, even if it is presented", async () => {
  const verifier = verifierOf(await make({ extensions: [isCa] }));
  const forged = await make({ extensions: [isCa] });
  const { certificate } = await make({}, forged.key);
  expect(verifier.problem([certificate, forged.certificate])).toBe(UNKNOWN_CA);
  expect(verifier.problem([forged.certificate])).toBe(UNKNOWN_CA);
});

test("a remembered verdict ends with the validity of the CA", async () => {
  const ca = await make({ extensions: [isCa] });
  const { certificate } = await make({ hours: [-1, 3] }, ca.key);
  const verifier = verifierOf(ca);
  expect(verifier.problem([certificate])).toBeUndefined();
  const later = { isResumed: true, nowMs: Date.now() + 2 * HOUR_MS };
  expect(verifier.problem([certificate], later)).toContain("which has expired");
});

test("the renewal of a trusted self-signed certificate is rejected, as in Go", async () => {
  const old = await make({ extensions: [isCa] });
  const { certificate } = await make({ extensions: [isCa], keys: old.keys });
  expect(verifierOf(old).problem([certificate])).toContain("has the name and key of its CA");
});

test("the length of a chain and its signature checks are limited", async () => {
  const ca = await make({ extensions: [isCa] });
  const { certificate } = await make({}, (await make({})).key);
  const verifier = verifierOf(ca, ca, ca, ca);
  const forged = await Promise.all(
    Array.from({ length: 32 }, async () => (await make({})).certificate),
  );
  expect(verifier.problem([certificate, ...forged])).toContain("more than 32 certificates");
  expect(verifier.problem([certificate, ...forged.slice(1)])).toContain(
    "more than 100 signature checks",
  );
});

test("repeated certificates, and those that the leaf does not name, cost no signature check", async () => {
  const ca = await make({ extensions: [isCa] });
  const stranger = await make({});
  const { certificate } = await make({}, stranger.key);
  const unrelated = (await make({}, ca.key)).certificate;
  const copies = Array.from({ length: 30 }, () => new X509Certificate(stranger.certificate.raw));
  const verify = vi.spyOn(X509Certificate.prototype, "verify");
  expect(verifierOf(ca).problem([certificate, unrelated, ...copies])).toBe(UNKNOWN_CA);
  expect(verify).toHaveBeenCalledTimes(2);
  verify.mockRestore();
});
