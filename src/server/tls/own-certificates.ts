// SPDX-License-Identifier: Apache-2.0
//
// Checks a member's own certificates as the other side of a connection would, for `--check-config`.

import { readFileSync } from "node:fs";
import { ChainVerifier } from "../../platform/tls/chain-verifier.ts";
import { serverNameProblem } from "../../platform/tls/server-name.ts";
import type { TlsConfig } from "../config/index.ts";
import { demandsCertificate, refusalOfNames, refusalOfSerials } from "./caller-check.ts";
import { type Identity, readIdentity } from "./identity-files.ts";
import { outgoingFiles } from "./outgoing.ts";

const WHOSE = "this member's";

/**
 * Why members with the same settings would reject this member.
 * @param hosts of the advertised URLs that use TLS
 * @throws {TlsFilesError} if the files are unusable
 */
export function peerCertificateProblems(tls: TlsConfig, hosts: readonly string[]): string[] {
  if (tls.certFile === "" || hosts.length === 0) return [];
  const port = readIdentity(tls, readFileSync);
  const files = outgoingFiles(tls);
  const dialer = readIdentity(files, readFileSync);
  const asServer = [
    ...serverProblems(port, dialer.verifiers.server, hosts),
    port.chain[0] && refusalOfNames(port.chain[0], tls, WHOSE),
  ];
  const asClient = [
    chainProblem(dialer, port.verifiers.client),
    refusalOfSerials(dialer.chain, port.isRevoked, WHOSE),
    dialer.chain[0] && refusalOfNames(dialer.chain[0], tls, WHOSE),
  ];
  return [
    ...described("other members", tls.certFile, asServer),
    ...described("other members", files.certFile, demandsCertificate(tls) ? asClient : []),
  ];
}

/** Why clients would reject this member. Which CAs they trust is not known here. */
export function clientCertificateProblems(tls: TlsConfig, hosts: readonly string[]): string[] {
  if (tls.certFile === "" || hosts.length === 0) return [];
  const port = readIdentity(tls, readFileSync);
  const verifier = new ChainVerifier("server", () => port.chain);
  return described("clients", tls.certFile, serverProblems(port, verifier, hosts));
}

function serverProblems(port: Identity, verifier: ChainVerifier, hosts: readonly string[]) {
  const own = port.chain[0]?.toLegacyObject();
  const names = hosts.map((host) => own && serverNameProblem(host, own)?.message);
  return [chainProblem(port, verifier), ...names];
}

function chainProblem({ chain }: Identity, verifier: ChainVerifier): string | undefined {
  const problem = verifier.problem(chain);
  return problem && `${WHOSE} certificate ${problem}`;
}

function described(who: string, file: string, causes: readonly (string | undefined)[]): string[] {
  return causes.flatMap((cause) => (cause ? [`${who} may reject ${file}: ${cause}`] : []));
}
