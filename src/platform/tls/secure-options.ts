// SPDX-License-Identifier: Apache-2.0

import { type ConnectionOptions, DEFAULT_CIPHERS } from "node:tls";
import { serverNameProblem } from "./server-name.ts";
import { authoritiesIn, clientAuthorities } from "./system-authorities.ts";

const [OPENSSL_MAJOR = 0, OPENSSL_MINOR = 0] = process.versions.openssl.split(".").map(Number);

/**
 * Go's groups, of which Node's default lacks SecP256r1MLKEM768. `*` sends
 * a key share, `?` skips a group that the build lacks, and `/` begins less preferred ones. Before 3.5 OpenSSL
 * has neither hybrid groups nor this syntax.
 */
export const KEY_EXCHANGE_GROUPS: { readonly ecdhCurve?: string } =
  OPENSSL_MAJOR > 3 || (OPENSSL_MAJOR === 3 && OPENSSL_MINOR >= 5)
    ? {
        ecdhCurve:
          "?*X25519MLKEM768:?SecP256r1MLKEM768:?SecP384r1MLKEM1024/?*X25519:?secp256r1/" +
          "?secp384r1:?secp521r1",
      }
    : {};

/** PEM bytes. */
interface ClientFiles {
  readonly authorities?: Uint8Array;
  readonly certificate?: Uint8Array;
  readonly key?: Uint8Array;
  readonly insecureSkipVerify?: boolean;
}

/**
 * Certificates and checks of a client, for connections of any kind. As with Go, any certificate
 * configured as an authority ends the chain, even an intermediate one or the server's own.
 */
export function secureOptions(tls: ClientFiles = {}): ConnectionOptions {
  const given = tls.authorities && authoritiesIn(tls.authorities).map(String);
  const ca = given ?? (tls.insecureSkipVerify === true ? undefined : clientAuthorities());
  return {
    allowPartialTrustChain: true,
    rejectUnauthorized: tls.insecureSkipVerify !== true,
    checkServerIdentity: serverNameProblem,
    ciphers: cipherList(),
    ...KEY_EXCHANGE_GROUPS,
    ...(ca === undefined ? {} : { ca }),
    ...(tls.certificate === undefined ? {} : { cert: Buffer.from(tls.certificate) }),
    ...(tls.key === undefined ? {} : { key: Buffer.from(tls.key) }),
  };
}

/**
 * Cipher suites by OpenSSL's names, by default Node's, for certificates as Go accepts them: at
 * OpenSSL's own level, a cluster with RSA keys of 1024 bits could not start.
 */
export function cipherList(names: readonly string[] = []): string {
  const list = names.length === 0 ? DEFAULT_CIPHERS : names.join(":");
  // BoringSSL, as in Bun, has no levels and rejects the setting.
  if ("boringssl" in process.versions) return list;
  // The level is part of the list for TLS 1.2, which must not be empty otherwise.
  return list.split(":").every((name) => name.startsWith("TLS_")) ? list : `${list}:@SECLEVEL=1`;
}
