// SPDX-License-Identifier: Apache-2.0
//
// Gives the chain of a server that OpenSSL has rejected to the verifier (ADR 25).

import type { ConnectionOptions, PeerCertificate, TLSSocket } from "node:tls";
import { errorCode } from "../../base/system-error.ts";
import { EXPIRED, NOT_YET_VALID } from "./certificate-path.ts";
import { ChainVerifier, presentedWith, UNKNOWN_CA } from "./chain-verifier.ts";
import { authoritiesIn } from "./secure-options.ts";
import { serverNameProblem } from "./server-name.ts";
import { systemAuthorities } from "./system-authorities.ts";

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
 * Replaces a rejection by OpenSSL with the verifier's verdict, before Node acts on it. Node then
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
    if (!(error instanceof Error) || socket.isSessionReused()) return;
    // Before Node 26, `getPeerX509Certificate` leaves no certificate for Node's check of the names.
    const peer = socket.getPeerCertificate(true);
    socket.getPeerCertificate = () => peer;
    const code = errorCode(error);
    const problem = verifier.problem(presentedWith(socket.getPeerX509Certificate()), { code });
    const verdict = problem === undefined ? nameProblem?.(peer) : rejection(problem, code);
    handle.verifyError = () => verdict ?? null;
  });
}

function rejection(problem: string, code: unknown): Error {
  const text = GO_TEXTS.get(problem) ?? problem;
  const error = new Error(`tls: failed to verify certificate: x509: certificate ${text}`);
  return Object.assign(error, { code });
}
