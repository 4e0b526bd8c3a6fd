// SPDX-License-Identifier: Apache-2.0

import type { ConnectionOptions } from "node:tls";
import { currentTls } from "./current-tls.ts";
import type { TlsOptions } from "./endpoint.ts";

/** The TLS options for an HTTP request, with the certificates and checks of gRPC connections. */
export async function requestSecurity(tls: TlsOptions | undefined): Promise<ConnectionOptions> {
  // Most commands need no TLS, which takes time to load.
  const { secureOptions } = await import("../platform/tls/secure-options.ts");
  return secureOptions(tls && currentTls(tls));
}
