// SPDX-License-Identifier: Apache-2.0

import { MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { failureAdvice } from "../../client/failure-text.ts";
import {
  Client,
  type ClientOptions,
  httpGet,
  parseEndpoint,
  RpcError,
} from "../../client/index.ts";
import { adviceFor } from "./advice.ts";

/** Why a client cannot use an endpoint. */
export interface EndpointProblem {
  readonly advice: string;
  /** Whether only other settings can help. A member that is down or silent may come back. */
  readonly isFinal: boolean;
}

const FINAL =
  /x509: |remote error: tls: (?!internal)|not look like a TLS|dial tcp: (?:address|missing address|lookup)/;
/** What a server of another protocol does, and also a proxy whose server has not started yet. */
const CLOSED = /server preface: |handshake failed: /;
const NO_CERTIFICATE = /remote error: tls: (?:certificate required|bad certificate)/;
const NOT_TLS = "does not look like a TLS handshake";
const REJECTED =
  "the server does not accept the client certificate: use one that is valid, and from a CA that it trusts";

/** Explains the error of a client of one endpoint. If the error is ambiguous, it asks the port what it speaks. */
export async function endpointProblem(
  options: ClientOptions,
  error: RpcError,
  waitMs: number,
): Promise<EndpointProblem> {
  const { details } = error;
  if (options.tls?.certificate !== undefined && NO_CERTIFICATE.test(details))
    return { advice: REJECTED, isFinal: true };
  if (FINAL.test(details)) return { advice: failureAdvice(error), isFinal: true };
  const found = CLOSED.test(details) ? await portAdvice(options, error, waitMs) : undefined;
  // The server behind a proxy may have started between the error and the probe of its port.
  const isFinal = found !== undefined && (await firstError(options, waitMs)) !== undefined;
  return { advice: isFinal ? found : failureAdvice(error), isFinal };
}

async function portAdvice(
  options: ClientOptions,
  error: RpcError,
  waitMs: number,
): Promise<string | undefined> {
  const [endpoint = ""] = options.endpoints;
  const { address, security, target } = parseEndpoint(endpoint);
  if (target.startsWith("unix:")) return undefined;
  const page = (url: string, path: string) =>
    httpGet(url, path, { tls: options.tls, timeoutMs: waitMs }).catch(() => undefined);
  if (error.details.includes("handshake failed")) {
    const plain = await page(`http://${address}`, "/version");
    return plain === undefined || plain.status === 400 ? undefined : adviceFor(NOT_TLS);
  }
  const [version, members] = await Promise.all([
    page(endpoint, "/version"),
    page(endpoint, "/members"),
  ]);
  const clientUrl = /^\[\{.*"peerURLs".*"clientURLs":\["([^"]*)"/s.exec(members?.text ?? "")?.[1];
  const name = escapeForTerminal(endpoint);
  if (clientUrl !== undefined)
    return `${name} is the port for members: use a client URL, such as ${escapeForTerminal(clientUrl)}`;
  // Go answers plain HTTP on a TLS port with status 400. Status 500 and above is a proxy's.
  if (version !== undefined && version.status !== 400 && version.status < 500)
    return `${name} serves HTTP but not etcd's API, as a metrics port does: use a client URL, usually on port 2379`;
  if (security === "required" || (security === "optional" && options.tls !== undefined)) {
    // etcdx closes the connection after a certificate that it rejects, but says that it needs one.
    const { certificate, key: _, paths: __, ...tls } = options.tls ?? {};
    const without = certificate && (await firstError({ endpoints: [endpoint], tls }, waitMs));
    return without && NO_CERTIFICATE.test(without.details) ? REJECTED : undefined;
  }
  const secured = await firstError({ endpoints: [`https://${address}`] }, waitMs);
  const hasTls = secured === undefined || /x509: |remote error: tls/.test(secured.details);
  return hasTls
    ? "the server requires TLS: use an https:// endpoint, and set --cacert to the server's CA"
    : undefined;
}

/** The error of one attempt at a request that every member answers. */
async function firstError(options: ClientOptions, waitMs: number): Promise<RpcError | undefined> {
  const { login: _, ...anonymous } = options;
  const client = new Client(anonymous);
  try {
    const limits = { deadlineMs: Date.now() + waitMs, failsFast: true };
    await client.call(MaintenanceService.status, {}, limits);
    return undefined;
  } catch (error) {
    if (error instanceof RpcError) return error;
    throw error;
  } finally {
    client.close();
  }
}

/** The problem of each endpoint, without a login; undefined for one that answers. */
export function endpointProblems(
  options: ClientOptions,
  waitMs: number,
): Promise<(EndpointProblem | undefined)[]> {
  const { onWait: _, ...others } = options;
  return Promise.all(
    options.endpoints.map(async (endpoint) => {
      const own = { ...others, endpoints: [endpoint] };
      const error = await firstError(own, waitMs);
      return error && endpointProblem(own, error, waitMs);
    }),
  );
}
