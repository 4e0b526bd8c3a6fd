// SPDX-License-Identifier: Apache-2.0
//
// Gives a server's chain to the verifier, where OpenSSL's verdict may differ from Go's (ADR 25).

import type { ConnectionOptions, PeerCertificate, TLSSocket } from "node:tls";
import { errorCode } from "../../base/system-error.ts";
import { EXPIRED, NOT_YET_VALID } from "./certificate-path.ts";
import { ChainVerifier, presentedWith, UNKNOWN_CA } from "./chain-verifier.ts";
import { hasInexactName } from "./excluded-wildcards.ts";
import { serverNameProblem } from "./server-name.ts";
import { authoritiesIn, systemAuthorities } from "./system-authorities.ts";

/** Go's words, which scripts look for. */
const GO_TEXTS: ReadonlyMap<string, string> = new Map([
  [UNKNOWN_CA, "signed by unknown authority"],
  [EXPIRED, "has expired or is not yet valid"],
  [NOT_YET_VALID, "has expired or is not yet valid"],
]);

/** Verifies the server of a socket that was opened with these options, and is not yet secure. */
export function verifyServer(socket: TLSSocket, options: ConnectionOptions, host: string): void {
  if (options.rejectUnauthorized === false) return;
  const verifier = new ChainVerifier("server", () =>
    [options.ca ?? systemAuthorities() ?? []]
      .flat()
      .flatMap((ca) => authoritiesIn(Buffer.from(ca))),
  );
  // Node's default check accepts a common name, to which the verifier applies no constraints.
  verifyServerWith(socket, verifier, (peer) => serverNameProblem(host, peer));
}

/**
 * Replaces OpenSSL's verdict with the verifier's, before Node acts on it. Node then
 * calls `checkServerIdentity` as usual.
 */
export function verifyServerWith(
  socket: TLSSocket,
  verifier: ChainVerifier,
  nameProblem?: (peer: PeerCertificate) => Error | undefined,
): void {
  socket.prependOnceListener("secure", () => {
    const handle: unknown = Reflect.get(socket, "_handle");
    if (typeof handle !== "object" || handle === null || !("verifyError" in handle)) return;
    if (typeof handle.verifyError !== "function") return;
    const error: unknown = handle.verifyError();
    // Node does not check the names of a resumed session.
    if (socket.isSessionReused()) return;
    const peer = socket.getPeerCertificate(true);
    const isAccepted = !(error instanceof Error);
    if (isAccepted && !hasInexactName(peer.subjectaltname)) return;
    const code = isAccepted ? "EXCLUDED_VIOLATION" : errorCode(error);
    const chain = presentedWith(socket.getPeerX509Certificate());
    const problem = isAccepted ? verifier.problemDespiteOpenSsl(chain) : verifier.problem(chain);
    if (isAccepted && problem === undefined) return;
    const verdict = problem === undefined ? nameProblem?.(peer) : rejection(problem, code);
    handle.verifyError = () => verdict ?? null;
  });
}

function rejection(problem: string, code: unknown): Error {
  const text = GO_TEXTS.get(problem) ?? problem;
  const error = new Error(`tls: failed to verify certificate: x509: certificate ${text}`);
  return Object.assign(error, { code });
}
