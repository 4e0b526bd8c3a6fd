// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../../base/error-text.ts";
import { isSecureUrl } from "../../base/secure-url.ts";
import type { MemberUrl, ServerConfig } from "../config/index.ts";
import { clientCertificateProblems, peerCertificateProblems, TlsFilesError } from "../tls/index.ts";
import type { PreflightFinding } from "./migration-preflight.ts";

/** Only warnings: the member starts with these certificates, and others may trust other CAs. */
export function certificateFindings(config: ServerConfig): PreflightFinding[] {
  const texts = [
    () => peerCertificateProblems(config.peerTls, secureHosts(config.advertisePeerUrls)),
    () => clientCertificateProblems(config.clientTls, secureHosts(config.advertiseClientUrls)),
  ].flatMap((check) => {
    try {
      return check();
    } catch (error) {
      // `startProblems` reports the files that a start needs.
      if (error instanceof TlsFilesError) return [];
      return [`cannot verify this member's certificates: ${errorText(error)}`];
    }
  });
  return [...new Set(texts)].map((text) => ({ level: "warning", text }));
}

function secureHosts(urls: readonly MemberUrl[]): string[] {
  return urls
    .filter(({ text, socketPath }) => isSecureUrl(text) && socketPath === undefined)
    .map(({ hostname }) => hostname);
}
