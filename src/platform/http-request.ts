// SPDX-License-Identifier: Apache-2.0
//
// The one way to send an HTTP/1.1 request, except between members (`server/peers`).

import { type Agent, type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { request as secureRequest } from "node:https";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { promisify } from "node:util";
import { gunzip } from "node:zlib";
import { timerDelay } from "../base/timer-delay.ts";
import type { UrlAddress } from "../base/url-address.ts";
import { socketLookup } from "./name-resolver.ts";
import { verifyServer } from "./tls/verify-server.ts";

/** A member has about 100 kB of metrics, which is the largest response that callers expect. */
const BODY_BYTES_MAX = 16 * 1024 * 1024;

export interface HttpRequest {
  readonly address: UrlAddress;
  readonly path: string;
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
  /** Undefined for plain HTTP. */
  readonly tls?: ConnectionOptions | undefined;
  /** For everything from the name lookup to the last byte of the body. */
  readonly timeoutMs: number;
  /** A longer body is an error, before or after decompression. With 0, the body is not read. */
  readonly bodyBytesMax?: number;
  /** Keeps connections open. Without one, each request has its own connection. */
  readonly agent?: Agent;
  /** Called when a new connection is established, before any TLS handshake. */
  readonly onConnect?: () => void;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** @throws {Error} unless the complete response arrives within the limits; any status is a result */
export async function httpRequest(options: HttpRequest): Promise<HttpResponse> {
  const { address, path, method = "GET", headers = {}, tls, agent = false } = options;
  const { timeoutMs, bodyBytesMax = BODY_BYTES_MAX, onConnect } = options;
  const signal = AbortSignal.timeout(timerDelay(timeoutMs));
  const common = { ...address, path, method, headers, agent, signal, lookup: socketLookup };
  // An agent must not resume a session, which has no chain to verify.
  const secure = tls && { ...tls, ...common, session: undefined };
  const sent = secure === undefined ? request(common) : secureRequest(secure);
  sent.once("socket", (socket) => {
    if (tls === undefined || sent.reusedSocket) return;
    verifyServer(socket as TLSSocket, tls, "host" in address ? address.host : "localhost");
  });
  if (onConnect !== undefined) sent.once("socket", (socket) => socket.once("connect", onConnect));
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      sent.on("response", resolve).on("error", reject);
      // An unexpected protocol upgrade closes the request without either event.
      sent.on("close", () => reject(new Error("the connection closed without a response")));
      sent.end(options.body);
    });
    const text = bodyBytesMax === 0 ? "" : await readBody(response, bodyBytesMax);
    // A body that lasts until the connection closes also ends when the timeout closes it.
    signal.throwIfAborted();
    if (bodyBytesMax === 0) sent.destroy();
    return { status: response.statusCode ?? 0, headers: response.headers, text };
  } catch (cause) {
    sent.destroy();
    if (!signal.aborted) throw cause;
    throw new Error(`no complete response within ${timeoutMs} ms`, { cause });
  }
}

async function readBody(response: IncomingMessage, bytesMax: number): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > bytesMax) throw new Error(`the response is longer than ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  const body = Buffer.concat(chunks);
  if (response.headers["content-encoding"] !== "gzip") return body.toString();
  return (await promisify(gunzip)(body, { maxOutputLength: bytesMax })).toString();
}
