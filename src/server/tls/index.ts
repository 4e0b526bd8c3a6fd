// SPDX-License-Identifier: Apache-2.0
/**
 * TLS for a member's ports and outgoing connections.
 *
 * Invariants: certificates, keys, CAs and revocation lists are read again when their files change,
 * for new connections; files that do not fit together leave the last good ones in use.
 *
 * Not here: the options (`server/config`), what callers may do (`server/grpc`).
 */
export { commonNameOf } from "./caller-check.ts";
export { TlsFilesError } from "./identity-files.ts";
export { type OutgoingTls, outgoingTls } from "./outgoing.ts";
export { clientCertificateProblems, peerCertificateProblems } from "./own-certificates.ts";
export { remoteRejection } from "./remote-alert.ts";
export { RenewedIdentity } from "./renewed-identity.ts";
export { selfSigned } from "./self-signed.ts";
export { certificateNameOf, TlsPort } from "./tls-port.ts";
