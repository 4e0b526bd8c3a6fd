// SPDX-License-Identifier: Apache-2.0
//
// Reads the dates of the certificates that ports present. They are not verified: an expired one must
// be found too, and nothing is sent over these connections.

import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { isIP } from "node:net";
import { connect, type TLSSocket } from "node:tls";
import { escapeForTerminal } from "../base/terminal-text.ts";
import { pagesOf, type TlsOptions } from "../client/index.ts";
import { socketLookup } from "../platform/name-resolver.ts";
import type { CertificateFacts } from "./diagnosis/index.ts";

const HANDSHAKE_MS = 2000;
/** More than that is a bundle of public CAs, which nearly always has an expired one. */
const AUTHORITIES_MAX = 10;
const PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

function factsOf(source: string, certificate: X509Certificate): CertificateFacts {
  const subject = escapeForTerminal(certificate.subject?.replaceAll("\n", ", ") ?? "");
  return { source, subject, notAfterMs: Date.parse(certificate.validTo) };
}

/** The certificates of `--cacert` and `--cert`. */
export function ownCertificates(tls: TlsOptions | undefined): CertificateFacts[] {
  const files = { "--cacert": tls?.authorities, "--cert": tls?.certificate };
  return Object.entries(files).flatMap(([source, bytes]) => {
    const blocks =
      Buffer.from(bytes ?? [])
        .toString("latin1")
        .match(PEM) ?? [];
    if (blocks.length > AUTHORITIES_MAX) return [];
    try {
      return blocks.map((block) => factsOf(source, new X509Certificate(block)));
    } catch {
      return [{ source, subject: "", notAfterMs: undefined }];
    }
  });
}

/** Nothing if the URL is not one of TLS. */
export async function presentedCertificate(
  source: string,
  url: string,
  tls: TlsOptions | undefined,
): Promise<CertificateFacts[]> {
  const { isSecure, place } = pagesOf(url, tls);
  if (!isSecure || place === undefined) return [];
  const target =
    "socketPath" in place
      ? { path: place.socketPath }
      : {
          host: place.host,
          port: Number(place.port),
          ...(!isIP(place.host) && { servername: place.host }),
        };
  const { certificate: cert, key } = tls ?? {};
  const identity = cert && key && { cert: Buffer.from(cert), key: Buffer.from(key) };
  const unknown = [{ source, subject: "", notAfterMs: undefined }];
  let socket: TLSSocket | undefined;
  try {
    socket = connect({
      ...target,
      ...identity,
      lookup: socketLookup,
      rejectUnauthorized: false,
    }).on("error", () => {});
    await once(socket, "secureConnect", { signal: AbortSignal.timeout(HANDSHAKE_MS) });
    const presented = socket.getPeerX509Certificate();
    return presented === undefined ? unknown : [factsOf(source, presented)];
  } catch {
    return unknown;
  } finally {
    socket?.destroy();
  }
}
