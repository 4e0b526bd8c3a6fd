// SPDX-License-Identifier: Apache-2.0
//
// The self-signed certificate for `--auto-tls` and `--peer-auto-tls`.

import { webcrypto, X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import type { Logger } from "../../base/contracts/logger.ts";
import { makeDirectories } from "../../platform/make-directories.ts";
import { x509Library } from "../../platform/x509-library.ts";

const CALLER = "tls/self-signed.ts";
const DAY_MS = 24 * 60 * 60 * 1000;
const YEAR_DAYS = 365;
/** A certificate that expires within this time is replaced at the start. */
const RENEW_DAYS = 30;
const DIRECTORY_MODE = 0o700;
const FILE_MODE = 0o600;

export interface SelfSignedOptions {
  readonly directory: string;
  /** The names and addresses in it. */
  readonly hosts: readonly string[];
  readonly validityYears: number;
  readonly nowMs: number;
  readonly logger: Logger;
}

export interface CertificatePaths {
  readonly certFile: string;
  readonly keyFile: string;
}

/** Creates certificate and key in the directory, unless valid ones exist. */
export async function selfSigned(options: SelfSignedOptions): Promise<CertificatePaths> {
  const { directory, hosts, validityYears, nowMs, logger } = options;
  if (validityYears < 1) {
    throw new Error("selfSignedCertValidity is invalid,it should be greater than 0");
  }
  const paths = { certFile: join(directory, "cert.pem"), keyFile: join(directory, "key.pem") };
  if (isStillGood(paths.certFile, nowMs)) return paths;
  const notAfter = new Date(nowMs + validityYears * YEAR_DAYS * DAY_MS);
  const made = await makeCertificate([...new Set(hosts)], new Date(nowMs), notAfter);
  makeDirectories(directory, DIRECTORY_MODE);
  writeFileSync(paths.keyFile, made.key, { mode: FILE_MODE });
  writeFileSync(paths.certFile, made.certificate, { mode: FILE_MODE });
  logger.log("warn", CALLER, "automatically generate certificates", {
    "certificate-validity-bound-not-after": notAfter.toISOString(),
    ...paths,
  });
  return paths;
}

function isStillGood(certFile: string, nowMs: number): boolean {
  try {
    const { validTo } = new X509Certificate(readFileSync(certFile));
    return Date.parse(validTo) > nowMs + RENEW_DAYS * DAY_MS;
  } catch {
    return false;
  }
}

async function makeCertificate(hosts: readonly string[], notBefore: Date, notAfter: Date) {
  const x509 = x509Library();
  const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: Buffer.from(webcrypto.getRandomValues(new Uint8Array(16))).toString("hex"),
    name: "O=etcd",
    notBefore,
    notAfter,
    keys,
    signingAlgorithm: algorithm,
    extensions: [
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([serverAuth, clientAuth]),
      new x509.BasicConstraintsExtension(false),
      new x509.SubjectAlternativeNameExtension(
        hosts.map((value) => ({ type: isIP(value) === 0 ? "dns" : "ip", value })),
      ),
    ],
  });
  const pkcs8 = Buffer.from(await webcrypto.subtle.exportKey("pkcs8", keys.privateKey));
  const lines = pkcs8.toString("base64").match(/.{1,64}/g) ?? [];
  const key = ["-----BEGIN PRIVATE KEY-----", ...lines, "-----END PRIVATE KEY-----", ""].join("\n");
  return { certificate: `${certificate.toString("pem")}\n`, key };
}
