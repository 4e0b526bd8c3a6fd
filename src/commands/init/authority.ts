// SPDX-License-Identifier: Apache-2.0

import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { join } from "node:path";
import { readTextFile } from "../../cli/json-file.ts";
import {
  type CertificateRequest,
  type Issuer,
  isSupportedKey,
  issueCertificate,
  keyText,
  newKey,
} from "../../platform/tls/certificates.ts";
import { type Files, replaceFile } from "./files.ts";

const DAY_MS = 24 * 60 * 60 * 1000;
export const CA_DAYS = 3650;
/** The clocks of the members may be behind this machine's. */
const BACKDATE_MS = 60 * 60 * 1000;

/** The peer CA admits members. The client CA signs users, and the certificates that they verify. */
export type CaName = "peer-ca" | "client-ca";
export type Validity = Pick<CertificateRequest, "notBefore" | "notAfter">;

export function validity(nowMs: number, days: number): Validity {
  return { notBefore: new Date(nowMs - BACKDATE_MS), notAfter: new Date(nowMs + days * DAY_MS) };
}

export async function newCa(
  name: CaName,
  clusterId: string,
  nowMs: number,
  key: KeyObject = newKey(),
): Promise<Issuer> {
  const subject = { CN: `etcdx ${name} ${clusterId}` };
  const request = { subject, key, usage: "ca", ...validity(nowMs, CA_DAYS) } as const;
  return { key, certificate: await issueCertificate(request) };
}

export function caFiles(name: CaName, { certificate, key }: Issuer): Files {
  return { [`${name}.pem`]: certificate, [`${name}.key`]: keyText(key) };
}

/**
 * Reads a CA. If it would expire before `needed`, its certificate is extended first. Key and subject
 * stay, so the old and the new one verify the same certificates.
 */
export async function openCa(
  directory: string,
  name: CaName,
  { clusterId, nowMs, needed }: { clusterId: string; nowMs: number; needed: Date },
): Promise<Issuer> {
  const [certFile, keyFile] = [join(directory, `${name}.pem`), join(directory, `${name}.key`)];
  const [certificate, key] = [readTextFile(certFile), readKey(keyFile)];
  const parsed = parsedAs(certFile, "certificate", () => new X509Certificate(certificate));
  if (!parsed.checkPrivateKey(key)) throw new Error(`${keyFile} is not the key of ${certFile}`);
  if (parsed.subject !== `CN=etcdx ${name} ${clusterId}`) {
    throw new Error(`${certFile} is not the CA of this cluster: restore it from your backup`);
  }
  if (Date.parse(parsed.validTo) >= needed.getTime()) return { certificate, key };
  const extended = await newCa(name, clusterId, nowMs, key);
  replaceFile(certFile, extended.certificate);
  return extended;
}

export function readKey(path: string): KeyObject {
  const text = readTextFile(path);
  const key = parsedAs(path, "unencrypted private key", () => createPrivateKey(text));
  if (!isSupportedKey(key)) throw new Error(`${path} is not an ECDSA P-256 key`);
  return key;
}

function parsedAs<T>(path: string, kind: string, parse: () => T): T {
  try {
    return parse();
  } catch (cause) {
    throw new Error(`${path} contains no ${kind}`, { cause });
  }
}
