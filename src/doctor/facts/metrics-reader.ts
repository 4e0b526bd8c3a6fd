// SPDX-License-Identifier: Apache-2.0

import { Agent } from "node:http";
import { Agent as SecureAgent } from "node:https";
import { httpGet, pagesOf, type TlsOptions } from "../../client/index.ts";
import { type Metrics, parseMetrics } from "./metrics.ts";

const WAIT_MS = 3000;
/** A response within this time tells the clock to less than two seconds. */
const PROMPT_MS = 1500;

/** Reads the metrics of members, over persistent connections. */
export class MetricsReader {
  readonly #tls: TlsOptions | undefined;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #secureAgent = new SecureAgent({ keepAlive: true });

  constructor(tls: TlsOptions | undefined) {
    this.#tls = tls;
  }

  /** Undefined if the endpoint has none, like some proxies. */
  async read(endpoint: string): Promise<Metrics | undefined> {
    try {
      const sentMs = Date.now();
      const { status, headers, text } = await httpGet(endpoint, "/metrics", {
        tls: this.#tls,
        headers: { "accept-encoding": "gzip" },
        timeoutMs: WAIT_MS,
        agent: pagesOf(endpoint, this.#tls).isSecure ? this.#secureAgent : this.#agent,
      });
      if (status !== 200) return undefined;
      const clockAheadMs = clockOf(headers.date, sentMs);
      return { ...parseMetrics(text), clockAheadMs };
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
function clockOf(date: string | undefined, sentMs: number): number | undefined {
  const nowMs = Date.now();
  const toldMs = Date.parse(date ?? "");
  if (Number.isNaN(toldMs) || nowMs - sentMs > PROMPT_MS) return undefined;
  return toldMs - (sentMs + nowMs) / 2;
}
