// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import type { Logger } from "../../base/contracts/logger.ts";
import type { MemberUrl, ServerConfig, TlsConfig } from "../config/index.ts";
import { selfSigned } from "../tls/index.ts";

/** The TLS settings of the ports, with existing certificates. */
export interface PortSecurity {
  readonly clients: TlsConfig;
  readonly peers: TlsConfig;
}

/** Creates self-signed certificates where `--auto-tls` asks for them. */
export async function portSecurity(config: ServerConfig, logger: Logger): Promise<PortSecurity> {
  const { clientTls, peerTls } = config;
  const clientUrls = [...config.listenClientUrls, ...config.advertiseClientUrls];
  const peerUrls = [...config.listenPeerUrls, ...config.advertisePeerUrls];
  return {
    clients: await withCertificate("client", clientTls, clientUrls, config, logger),
    peers: await withCertificate("peer", peerTls, peerUrls, config, logger),
  };
}

async function withCertificate(
  name: "client" | "peer",
  tls: TlsConfig,
  urls: readonly MemberUrl[],
  { dataDir }: ServerConfig,
  logger: Logger,
): Promise<TlsConfig> {
  if (!tls.isAuto) return tls;
  if (tls.certFile !== "") {
    const message = `ignoring ${name} auto TLS since certs given`;
    logger.log("warn", "assembly/port-security.ts", message, {});
    return { ...tls, isAuto: false };
  }
  const paths = await selfSigned({
    directory: join(dataDir, "fixtures", name),
    hosts: urls.flatMap(({ hostname }) => (hostname === "" ? [] : [hostname])),
    validityYears: tls.autoValidityYears,
    nowMs: Date.now(),
    logger,
  });
  return { ...tls, ...paths };
}
