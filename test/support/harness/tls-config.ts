// SPDX-License-Identifier: Apache-2.0

import type { TlsConfig } from "../../../src/server/config/index.ts";

/** A configuration with these files that demands client certificates, with some changes. */
export function tlsConfigOf(
  { certFile, keyFile }: Pick<TlsConfig, "certFile" | "keyFile">,
  trustedCaFile: string,
  changes: Partial<TlsConfig> = {},
): TlsConfig {
  return {
    ...{ certFile, keyFile, trustedCaFile },
    ...{ clientCertFile: "", clientKeyFile: "", crlFile: "", clientCertAuth: true },
    ...{ allowedNames: [], allowedHosts: [], skipsAddressCheck: false },
    ...{ isAuto: false, autoValidityYears: 1, ciphers: [] },
    ...{ minVersion: "TLSv1.2", maxVersion: "TLSv1.3" },
    ...changes,
  };
}
