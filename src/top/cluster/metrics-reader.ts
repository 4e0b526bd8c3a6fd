// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { Agent, type IncomingMessage, request } from "node:http";
import { Agent as SecureAgent, request as secureRequest } from "node:https";
import { text } from "node:stream/consumers";
import { createGunzip } from "node:zlib";
import { pagesOf, requestSecurity, type TlsOptions } from "../../client/index.ts";
import { type Metrics, parseMetrics } from "./metrics.ts";

const WAIT_MS = 3000;
/** An answer within this time tells the clock to a second. */
const PROMPT_MS = 500;
// Maximum number of bytes read; a member has about 100 kB of metrics.
const BYTES_MAX = 4_000_000;

/** Reads the metrics of members, over persistent connections. */
export class MetricsReader {
  readonly #tls: TlsOptions | undefined;
  readonly #security: ReturnType<typeof requestSecurity>;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #secureAgent = new SecureAgent({ keepAlive: true });

  constructor(tls: TlsOptions | undefined) {
    this.#tls = tls;
    this.#security = requestSecurity(tls);
    this.#security.catch(() => {});
  }

  /** Undefined if the endpoint has none, like some proxies. */
  async read(endpoint: string): Promise<Metrics | undefined> {
    try {
      const { isSecure, place } = pagesOf(endpoint, this.#tls);
      if (place === undefined) return undefined;
      const options = {
        ...place,
        path: "/metrics",
        headers: { "accept-encoding": "gzip" },
        signal: AbortSignal.timeout(WAIT_MS),
      };
      const sent = isSecure
        ? secureRequest({ ...options, ...(await this.#security), agent: this.#secureAgent })
        : request({ ...options, agent: this.#agent });
      sent.end();
      const sentMs = Date.now();
      const [response]: IncomingMessage[] = await once(sent, "response");
      if (response === undefined) return undefined;
      const clock = clockOf(response, sentMs);
      const metrics = await readAnswer(response);
      return metrics && { ...metrics, ...clock };
    } catch {
      return undefined;
    }
  }

  close(): void {
    this.#agent.destroy();
    this.#secureAgent.destroy();
  }
}

/** Nothing if the answer was slow, as after a pause of this process. */
function clockOf({ headers }: IncomingMessage, sentMs: number): Pick<Metrics, "clockAheadMs"> {
  const nowMs = Date.now();
  const toldMs = Date.parse(headers.date ?? "");
  if (Number.isNaN(toldMs) || nowMs - sentMs > PROMPT_MS) return {};
  return { clockAheadMs: toldMs - nowMs };
}

async function readAnswer(response: IncomingMessage): Promise<Metrics | undefined> {
  if (response.statusCode !== 200) {
    response.resume();
    return undefined;
  }
  const isPacked = response.headers["content-encoding"] === "gzip";
  const stream = isPacked ? response.pipe(createGunzip()) : response;
  return parseMetrics(await text(limited(stream)));
}

async function* limited(stream: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let size = 0;
  for await (const chunk of stream) {
    size += chunk.length;
    if (size > BYTES_MAX) return;
    yield chunk;
  }
}
