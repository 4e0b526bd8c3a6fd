// SPDX-License-Identifier: Apache-2.0

import { existsSync, readFileSync } from "node:fs";
import tls from "node:tls";

/** Where systems store their trusted authorities, in the order in which Go checks. */
const PLACES = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/pki/tls/cacert.pem",
  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
  "/etc/ssl/cert.pem",
];

/**
 * The system's trusted authorities, or those in `SSL_CERT_FILE`; by default Node only uses its own
 * list. Undefined if the system has no such file.
 */
export function systemAuthorities(
  environment: Readonly<Record<string, string | undefined>> = process.env,
): Buffer | undefined {
  const named = environment["SSL_CERT_FILE"];
  if (named !== undefined && named !== "") return readFileSync(named);
  const path = PLACES.find((place) => existsSync(place));
  const file = path === undefined ? undefined : readFileSync(path);
  // Node reads the macOS keychain and the Windows store from version 22.15 on.
  const hasStore = ["darwin", "win32"].includes(process.platform) && "getCACertificates" in tls;
  if (!hasStore) return file;
  // It omits the keychain's built-in roots, and Windows downloads its roots only on demand.
  const roots = file === undefined ? tls.rootCertificates : [file.toString()];
  return Buffer.from([...roots, ...tls.getCACertificates("system")].join("\n"));
}
