// SPDX-License-Identifier: Apache-2.0

import { usesClientTls } from "../../../base/observer.ts";
import type { Member } from "../../../core/membership/index.ts";
import { isLoopback, isSecure, type MemberUrl, type ServerConfig } from "../../config/index.ts";

/**
 * Why an observer must not open its client port, if so. Voters that use TLS may have no other protection
 * than client certificates, and nothing shows whether they do.
 */
export function exposureProblem(
  { listenClientUrls, listenClientHttpUrls, clientTls }: ServerConfig,
  members: readonly Pick<Member, "clientUrls">[],
): string | undefined {
  if (!usesClientTls(members)) return undefined;
  const isProtected = (url: MemberUrl): boolean =>
    isLoopback(url) ||
    url.socketPath !== undefined ||
    (isSecure(url) && clientTls.trustedCaFile !== "");
  const open = [...listenClientUrls, ...listenClientHttpUrls].find((url) => !isProtected(url));
  return (
    open &&
    `the voters use TLS, but ${open.text} would serve their data without a client certificate: ` +
      "use a loopback address, or https with --cert-file, --key-file and --trusted-ca-file"
  );
}
