// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

/** Flags of an embedded server that requires certificates, and the files of a client. */
export async function mutualTls(commonName: string) {
  const authority = await TestAuthority.create("test", tempDir());
  const { certFile, keyFile } = await authority.issue(commonName);
  const flags = [
    "--listen-client-urls=https://127.0.0.1:0",
    "--advertise-client-urls=https://127.0.0.1:0",
    "--client-cert-auth",
    `--cert-file=${certFile}`,
    `--key-file=${keyFile}`,
    `--trusted-ca-file=${authority.caFile}`,
  ];
  const tls = {
    authorities: readFileSync(authority.caFile),
    certificate: readFileSync(certFile),
    key: readFileSync(keyFile),
  };
  return { flags, tls };
}
