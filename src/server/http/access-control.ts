// SPDX-License-Identifier: Apache-2.0

import { TLSSocket } from "node:tls";
import { hostOf } from "../../base/host-port.ts";
import type { HttpRequest, HttpResponse } from "../net/index.ts";
import { respond, respondError } from "./respond.ts";

/** Restrictions on requests. */
export interface HttpAccess {
  /** Allowed origins (CORS); empty allows all. */
  readonly corsOrigins: readonly string[];
  /** Allowed host names in requests without TLS; empty allows all. */
  readonly hosts: readonly string[];
}

/** Whether a request may continue; if not, it has been answered. */
export function admits(
  { corsOrigins, hosts }: HttpAccess,
  request: HttpRequest,
  response: HttpResponse,
): boolean {
  const host = hostOf(request.headersDistinct["host"]?.[0] ?? "");
  if (hosts.length > 0 && !(request.socket instanceof TLSSocket) && !hosts.includes(host)) {
    respondError(response, 421, unknownHost(host));
    return false;
  }
  const [origin = ""] = request.headersDistinct["origin"] ?? [];
  if (corsOrigins.length === 0) allow(response, "*");
  else if (corsOrigins.includes(origin)) allow(response, origin);
  if (request.method !== "OPTIONS") return true;
  respond(response, 200, undefined, "");
  return false;
}

function allow(response: HttpResponse, origin: string): void {
  response.setHeader("Access-Control-Allow-Headers", "accept, content-type, authorization");
  response.setHeader("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE");
  response.setHeader("Access-Control-Allow-Origin", origin);
}

function unknownHost(host: string): string {
  return `
etcd received your request, but the Host header was unrecognized.

To fix this, choose one of the following options:
- Enable TLS, then any HTTPS request will be allowed.
- Add the hostname you want to use to the whitelist in settings.
  - e.g. etcd --host-whitelist ${JSON.stringify(host)}

This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).
`;
}
