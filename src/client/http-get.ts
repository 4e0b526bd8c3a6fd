// SPDX-License-Identifier: Apache-2.0

import type { HttpRequest, HttpResponse } from "../platform/http-request.ts";
import { pagesOf, type TlsOptions } from "./endpoint.ts";
import { requestSecurity } from "./request-security.ts";

export interface HttpGetOptions extends Pick<HttpRequest, "timeoutMs" | "headers" | "agent"> {
  readonly tls: TlsOptions | undefined;
}

/**
 * Reads an HTTP path of a client endpoint, such as `/health`.
 * @throws {Error} unless the complete response arrives in time; any status is a result
 */
export async function httpGet(
  endpoint: string,
  path: string,
  options: HttpGetOptions,
): Promise<HttpResponse> {
  const { isSecure, place: address } = pagesOf(endpoint, options.tls);
  if (address === undefined) throw new Error(`no host in ${endpoint}`);
  // Most commands send no HTTP request, and Node's modules for it take time to load.
  const { httpRequest } = await import("../platform/http-request.ts");
  const tls = isSecure ? await requestSecurity(options.tls) : undefined;
  return httpRequest({ ...options, address, path, tls });
}
