// SPDX-License-Identifier: Apache-2.0

import { X509Certificate } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { delimiter, join } from "node:path";
import tls from "node:tls";
import { pemBlocks } from "../../base/pem.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** Where systems store their trusted authorities, in the order in which Go checks. */
const PLACES = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/pki/tls/cacert.pem",
  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
  "/etc/ssl/cert.pem",
];

/** The certificates of a file, with any label, as Go reads them; what is none is skipped. */
export function authoritiesIn(file: Uint8Array): X509Certificate[] {
  return pemBlocks(file).flatMap(({ bytes }) => certificateOrNone(bytes));
}

function certificateOrNone(bytes: Uint8Array): X509Certificate[] {
  const parsed = orNone(() => [new X509Certificate(bytes)]);
  return parsed.filter(({ raw }) => raw.length >= bytes.length);
}

/**
 * The system's trusted authorities, or those in `SSL_CERT_FILE`, and those in the directories of
 * `SSL_CERT_DIR`. By default Node only uses its own list. Undefined if there are none.
 */
export function systemAuthorities(environment: Environment = process.env): Buffer | undefined {
  const directories = environment["SSL_CERT_DIR"]?.split(delimiter).filter(Boolean) ?? [];
  const files = directories.flatMap((directory) =>
    orNone(() => readdirSync(directory)).map((name) => join(directory, name)),
  );
  return withFiles(mainAuthorities(environment), files);
}

/**
 * The authorities that verify servers by default: the system's, and those in `NODE_EXTRA_CA_CERTS`.
 * Undefined for Node's own list, which includes the latter.
 */
export function clientAuthorities(environment: Environment = process.env): Buffer | undefined {
  const system = systemAuthorities(environment);
  const extra = environment["NODE_EXTRA_CA_CERTS"];
  return system && extra ? withFiles(system, [extra]) : system;
}

/** As in Go and Node, a file that cannot be read is skipped. */
function withFiles(authorities: Buffer | undefined, paths: readonly string[]): Buffer | undefined {
  if (paths.length === 0) return authorities;
  const encodedIn = (file: Uint8Array): string[] =>
    pemBlocks(file).map(({ bytes }) => Buffer.from(bytes).toString("latin1"));
  const read = (path: string) => (statSync(path).isFile() ? encodedIn(readFileSync(path)) : []);
  // These files often repeat the system's bundle, and parsing a certificate is slow.
  const found = new Set(paths.flatMap((path) => orNone(() => read(path))));
  for (const known of encodedIn(authorities ?? Buffer.of())) found.delete(known);
  const added = [...found].flatMap((each) => certificateOrNone(Buffer.from(each, "latin1")));
  return added.length === 0 ? authorities : Buffer.from([...added, authorities ?? ""].join(""));
}

function orNone<T>(list: () => T[]): T[] {
  try {
    return list();
  } catch {
    return [];
  }
}

function mainAuthorities(environment: Environment): Buffer | undefined {
  const named = environment["SSL_CERT_FILE"];
  if (named !== undefined && named !== "") return readFileSync(named);
  const path = PLACES.find((place) => existsSync(place));
  const file = path === undefined ? undefined : readFileSync(path);
  if (!["darwin", "win32"].includes(process.platform)) return file;
  // Node omits the built-in roots of the macOS keychain, and Windows downloads its roots only on demand.
  const roots = file === undefined ? tls.rootCertificates : [file.toString()];
  return Buffer.from([...roots, ...tls.getCACertificates("system")].join("\n"));
}
