// SPDX-License-Identifier: Apache-2.0

import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import type * as X509 from "@peculiar/x509";
import type * as Asn1 from "asn1js";

/**
 * Loaded on first use, since that takes longer than a whole `etcdctl get`, and synchronously, since a
 * TLS handshake cannot wait. The build puts both libraries into a file of their own.
 */
function libraries(): { readonly x509: typeof X509; readonly asn1: typeof Asn1 } {
  const load = createRequire(import.meta.url);
  const bundled = fileURLToPath(new URL("x509.cjs", import.meta.url));
  if (existsSync(bundled)) return load(bundled);
  load("reflect-metadata");
  return { x509: load("@peculiar/x509"), asn1: load("asn1js") };
}

export function x509Library(): typeof X509 {
  return libraries().x509;
}

/** The ASN.1 parser that `@peculiar/x509` is built on. */
export function asn1Library(): typeof Asn1 {
  return libraries().asn1;
}
