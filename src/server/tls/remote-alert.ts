// SPDX-License-Identifier: Apache-2.0
//
// A rejected certificate, as the rejected side logs it. etcd rejects with a TLS alert, which Go
// logs as "remote error: tls: ...". Node cannot send an alert after its handshake, so a peer port
// sends those words as its only data. They are not HTTP: no client can take them for a response.

export const REJECTION_NOTICE = "remote error: tls: bad certificate";

/** OpenSSL's names of the alerts about certificates, and Go's. */
const ALERTS: ReadonlyMap<string, string> = new Map([
  ["bad certificate", "bad certificate"],
  ["unsupported certificate", "unsupported certificate"],
  ["certificate revoked", "revoked certificate"],
  ["certificate expired", "expired certificate"],
  ["certificate unknown", "unknown certificate"],
  ["certificate required", "certificate required"],
  ["unknown ca", "unknown certificate authority"],
]);

/** Go's text for an error by which the other side rejected this side's certificate, if it is one. */
export function remoteRejection(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  // Node's HTTP parser attaches the bytes that it could not read.
  if ("rawPacket" in error && String(error.rawPacket) === REJECTION_NOTICE) return REJECTION_NOTICE;
  const text = "reason" in error ? String(error.reason) : error.message;
  const alert = ALERTS.get(/\balert ([a-z ]+)/.exec(text)?.[1] ?? "");
  return alert && `remote error: tls: ${alert}`;
}
