// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { request as secureRequest } from "node:https";
import { pagesOf, requestSecurity, type TlsOptions } from "../../client/index.ts";

/** Whatever answers at the address: more than this is no page of a member. */
const PAGE_BYTES_MAX = 1_000_000;

interface PageOptions {
  readonly tls: TlsOptions | undefined;
  readonly waitMs: number;
}

/** Whether a member says that it knows no leader, without whom nobody can log in. */
export async function knowsNoLeader(endpoint: string, options: PageOptions): Promise<boolean> {
  return (await plainPage(endpoint, "/health", options))?.includes("NO LEADER") === true;
}

/**
 * One of a member's pages, such as `/health`, which need no login; undefined if there is none in
 * time.
 */
export async function plainPage(
  endpoint: string,
  path: string,
  { tls, waitMs }: PageOptions,
): Promise<string | undefined> {
  try {
    const { isSecure, place } = pagesOf(endpoint, tls);
    if (place === undefined) return undefined;
    const options = { ...place, path, signal: AbortSignal.timeout(waitMs) };
    const sent = isSecure
      ? secureRequest({ ...options, ...(await requestSecurity(tls)) })
      : request(options);
    sent.end();
    const [response]: IncomingMessage[] = await once(sent, "response");
    return response === undefined ? undefined : await startOf(response);
  } catch {
    return undefined;
  }
}

async function startOf(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    size += chunk.length;
    if (size >= PAGE_BYTES_MAX) break;
  }
  return Buffer.concat(chunks).toString();
}
