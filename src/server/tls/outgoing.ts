// SPDX-License-Identifier: Apache-2.0

import { X509Certificate } from "node:crypto";
import type { ConnectionOptions, PeerCertificate, TLSSocket } from "node:tls";
import type { Logger } from "../../base/contracts/logger.ts";
import { serverNameProblem } from "../../platform/tls/server-name.ts";
import { verifyServerWith } from "../../platform/tls/verify-server.ts";
import type { TlsConfig } from "../config/index.ts";
import { refusalOfNames } from "./caller-check.ts";
import type { TlsFiles } from "./identity-files.ts";
import { RenewedIdentity } from "./renewed-identity.ts";

/** What secures an outgoing connection. */
export interface ConnectionSecurity {
  readonly options: ConnectionOptions;
  /** Has to be called with the socket before its handshake is over. */
  readonly watch: (socket: TLSSocket) => void;
}

/**
 * The security of a member's outgoing connections, requested before each one. The certificates may
 * change between calls, the check of names does not.
 */
export type OutgoingTls = () => ConnectionSecurity;

/**
 * Presents this member's certificate, and trusts the CAs of its files or, without any, the
 * system's. As in etcd, the names that are allowed on the peer port are also the only ones that
 * another member's port may show.
 */
export function outgoingTls(tls: TlsConfig, logger: Logger): OutgoingTls {
  const files = outgoingFiles(tls);
  // A member without files may never use TLS, and need not load the system's authorities.
  const isPlain = files.certFile === "" && files.trustedCaFile === "";
  const hasNames = tls.allowedNames.length > 0 || tls.allowedHosts.length > 0;
  let identity = isPlain ? undefined : new RenewedIdentity(files, logger);
  return () => {
    identity ??= new RenewedIdentity(files, logger);
    const { context, verifiers } = identity.current;
    const options: ConnectionOptions = {
      secureContext: context,
      // Members with self-signed certificates cannot verify others: a member that allows only some names
      // accepts none of them.
      rejectUnauthorized: !tls.isAuto || hasNames,
      checkServerIdentity: (host, peer) => serverNameProblem(host, peer) ?? nameProblem(peer, tls),
    };
    const watch = (socket: TLSSocket): void => {
      if (options.rejectUnauthorized) verifyServerWith(socket, verifiers.server);
    };
    return { options, watch };
  };
}

/** The files for the connections that a member opens. */
export function outgoingFiles(tls: TlsConfig): TlsFiles {
  const hasOwn = tls.clientCertFile !== "";
  return {
    ...tls,
    certFile: hasOwn ? tls.clientCertFile : tls.certFile,
    keyFile: hasOwn ? tls.clientKeyFile : tls.keyFile,
    isOutgoing: true,
    // The server always presents a certificate.
    clientCertAuth: true,
  };
}

function nameProblem({ raw }: PeerCertificate, tls: TlsConfig): Error | undefined {
  const refusal = refusalOfNames(new X509Certificate(raw), tls, "the other member's");
  return refusal === undefined ? undefined : new Error(refusal);
}
