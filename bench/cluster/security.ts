// SPDX-License-Identifier: Apache-2.0

import { AuthService } from "../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../test/support/harness/certificates.ts";
import type { SecurityFiles, TestCluster } from "../../test/support/harness/cluster.ts";

export async function issueCertificate(directory: string): Promise<SecurityFiles> {
  const authority = await TestAuthority.create("bench", directory);
  const { certFile, keyFile } = await authority.issue("member");
  return { certFile, keyFile, caFile: authority.caFile };
}

export const ROOT = { name: "root", password: "secret" };

export function enableAuthentication(cluster: TestCluster): Promise<void> {
  return cluster.ask(0, async (client) => {
    await client.unary(AuthService.userAdd, ROOT);
    await client.unary(AuthService.userGrantRole, { user: ROOT.name, role: "root" });
    await client.unary(AuthService.authEnable, {});
  });
}

/** The flags with which the load generator reaches the cluster. */
export function connectionFlags({ endpoints }: TestCluster, files?: SecurityFiles): string[] {
  const urls = endpoints.map((endpoint) => `${files ? "https" : "http"}://${endpoint}`);
  const tls = files && [
    `-cacert=${files.caFile}`,
    `-cert=${files.certFile}`,
    `-key=${files.keyFile}`,
  ];
  return [`-endpoints=${urls}`, ...(tls ?? [])];
}
