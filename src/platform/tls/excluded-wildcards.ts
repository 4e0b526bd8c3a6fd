// SPDX-License-Identifier: Apache-2.0
//
// OpenSSL compares a certificate's names with name constraints as plain text. A CA that excludes
// `etcd.corp.test` can therefore issue `*.corp.test` or `etcd.corp.test.`, which both match that host.

import type { X509Certificate } from "node:crypto";
import { fieldsOf } from "./certificate-fields.ts";
import { forbiddenName } from "./name-constraints.ts";

/** The encoded ID of the extension. Most CAs lack these bytes, and need not be parsed. */
const NAME_CONSTRAINTS = Buffer.of(0x55, 0x1d, 0x1e);

/** Whether Node's text of alternative names has a DNS name with a wildcard or a final dot. */
export function hasInexactName(names: string | undefined): boolean {
  // Node escapes the commas within a name.
  const isInexact = (name: string): boolean =>
    name.startsWith("DNS:") && (name.includes("*") || name.endsWith("."));
  return names?.split(", ").some(isInexact) ?? false;
}

/** Whether one of the CAs excludes a host for which the certificate may be valid. True in doubt. */
export function mayEscapeExclusion(
  leaf: X509Certificate,
  authorities: readonly X509Certificate[],
): boolean {
  try {
    return authorities.some((authority) => {
      if (!authority.raw.includes(NAME_CONSTRAINTS)) return false;
      const excluded = fieldsOf(authority).constraints?.excluded ?? [];
      if (!excluded.some(({ kind }) => kind === "dns")) return false;
      const names = fieldsOf(leaf).names.filter(({ kind }) => kind === "dns");
      return forbiddenName(names, { permitted: [], excluded }) !== undefined;
    });
  } catch {
    return true;
  }
}
