// SPDX-License-Identifier: Apache-2.0

import { systemText } from "../base/system-error.ts";
import { type Endpoint, parseEndpoint } from "./endpoint.ts";
import type { Route } from "./socket.ts";

/** Why a route could not be dialled. */
export function dialProblem(error: Error, { endpoint, proxy }: Route): string {
  const dialled = proxy === undefined ? endpoint : parseEndpoint(proxy.address);
  return connectionProblem(error.message, dialled);
}

/**
 * Why there is no connection, in the words of Go's errors, which etcd's users know from their logs.
 * @param reason the text of Node's error
 */
function connectionProblem(reason: string, endpoint: Endpoint): string {
  if (endpoint.problem !== undefined) return wrap(`dial tcp: ${endpoint.problem}`);
  const refusal = /^failed to do connect handshake, status code: [^.]*/.exec(reason)?.[0];
  if (refusal !== undefined) return wrap(refusal);
  const code = /\b(E[A-Z]{4,})\b/.exec(reason)?.[1];
  if (code === "ENOTFOUND" || code === "EAI_AGAIN") return wrap(`dial tcp: ${lookup(endpoint)}`);
  const system = systemText(code);
  if (system !== undefined && reason.includes("connect")) {
    const network = endpoint.target.startsWith("unix:") ? "unix" : "tcp";
    return wrap(`dial ${network} ${endpoint.address}: connect: ${system}`);
  }
  return handshakeProblem(reason);
}

function lookup(endpoint: Endpoint): string {
  const { host } = endpoint;
  return `lookup ${host}: no such host`;
}

const WHILE_DIALLING = 'connection error: desc = "transport: Error while dialing: ';

function wrap(problem: string): string {
  return `${WHILE_DIALLING}${problem}"`;
}

/** Whether the attempt that had this problem reached no server. */
export function isDialProblem(problem: string): boolean {
  return problem.startsWith(WHILE_DIALLING);
}

// Go's texts where OpenSSL and Node have different ones.
const handshakeTexts: readonly (readonly [RegExp, string])[] = [
  [/^Client network socket disconnected before secure TLS connection was/, "EOF"],
  [
    /:(?:wrong version number|packet length too long):/,
    "tls: first record does not look like a TLS handshake",
  ],
  [
    /^(?:unable to (?:get|verify)|self[- ]signed certificate)/,
    "tls: failed to verify certificate: x509: certificate signed by unknown authority",
  ],
  [
    /^certificate (?:has expired|is not yet valid)/,
    "tls: failed to verify certificate: x509: certificate has expired or is not yet valid",
  ],
];

/** Go's words for what a server answers to a handshake, by the number of the alert. */
const alertTexts: ReadonlyMap<number, string> = new Map([
  [40, "handshake failure"],
  [42, "bad certificate"],
  [43, "unsupported certificate"],
  [44, "revoked certificate"],
  [45, "expired certificate"],
  [46, "unknown certificate"],
  [48, "unknown certificate authority"],
  [49, "access denied"],
  [70, "protocol version not supported"],
  [71, "insufficient security level"],
  [80, "internal error"],
  [112, "unrecognized name"],
  [116, "certificate required"],
  [120, "no application protocol"],
]);
/** A client's certificate is judged when the client takes the handshake for done already. */
const certificateAlerts: ReadonlySet<number> = new Set([42, 43, 44, 45, 46, 48, 49, 116]);

function handshakeProblem(reason: string): string {
  const plain = reason.replace(/^Error: /, "");
  const answer = alertProblem(plain);
  if (answer !== undefined) return answer;
  return handshakeFailure(handshakeTexts.find(([pattern]) => pattern.test(plain))?.[1] ?? plain);
}

/** What a server answers to a handshake; undefined for other reasons. */
function alertProblem(reason: string): string | undefined {
  const alert = Number(/SSL alert number (\d+)/.exec(reason)?.[1]);
  const answer = alertTexts.get(alert);
  if (answer === undefined) return undefined;
  const text = `remote error: tls: ${answer}`;
  return certificateAlerts.has(alert) ? prefaceFailure(text) : handshakeFailure(text);
}

function handshakeFailure(text: string): string {
  return `connection error: desc = "transport: authentication handshake failed: ${text}"`;
}

/** Describes why a server closed the connection instead of beginning to speak HTTP/2. */
export function prefaceProblem(reason: string): string {
  return alertProblem(reason) ?? prefaceFailure(reason);
}

function prefaceFailure(text: string): string {
  return `connection error: desc = "error reading server preface: ${text}"`;
}
