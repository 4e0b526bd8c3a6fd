// SPDX-License-Identifier: Apache-2.0
//
// The self-signed certificate for `--auto-tls` and `--peer-auto-tls`.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Logger } from "../../base/contracts/logger.ts";
import { DIRECTORY_MODE, FILE_MODE } from "../../base/file-modes.ts";
import { makeDirectories } from "../../platform/make-directories.ts";
import { issueCertificate, keyText, newKey } from "../../platform/tls/certificates.ts";
import { isReusable } from "../../platform/tls/reusable.ts";

const CALLER = "tls/self-signed.ts";
const DAY_MS = 24 * 60 * 60 * 1000;
const YEAR_DAYS = 365;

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
  if (isReusable(paths.certFile, nowMs)) return paths;
  const notAfter = new Date(nowMs + validityYears * YEAR_DAYS * DAY_MS);
  const key = newKey();
  const certificate = await issueCertificate({
    subject: { O: "etcd" },
    key,
    usage: ["serverAuth", "clientAuth"],
    hosts,
    notBefore: new Date(nowMs),
    notAfter,
  });
  makeDirectories(directory, DIRECTORY_MODE);
  writeFileSync(paths.keyFile, keyText(key), { mode: FILE_MODE });
  writeFileSync(paths.certFile, certificate, { mode: FILE_MODE });
  logger.log("warn", CALLER, "automatically generate certificates", {
    "certificate-validity-bound-not-after": notAfter.toISOString(),
    ...paths,
  });
  return paths;
}
