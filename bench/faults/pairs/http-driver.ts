// SPDX-License-Identifier: Apache-2.0
// A client of the JSON gateway that, like Patroni, changes its member only when it gets no response.

import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";
import {
  type Driver,
  ENDLESS_MS,
  type Grant,
  queueKey,
  RENEWED_TTL,
  REQUEST_MS,
} from "./driver.ts";

const RENEWAL_MS = Math.floor((RENEWED_TTL * 1000) / 3);
const RETRY_MS = 200;

interface Body {
  readonly message?: string;
  readonly error?: string | { readonly message: string };
  readonly result?: {
    readonly header?: { readonly revision?: string };
    readonly TTL?: string;
    readonly created?: boolean;
    readonly canceled?: boolean;
    readonly events?: readonly {
      readonly kv: { readonly mod_revision: string; readonly version: string };
    }[];
  };
}

/** The member has responded with an error. */
class ResponseError extends Error {}

const base64 = (text: string): string => Buffer.from(text).toString("base64");

export class HttpDriver implements Driver {
  readonly #urls: readonly string[];
  readonly #leases: { readonly renewed: number; readonly endless: number };
  #at: number;

  private constructor(urls: readonly string[], first: number, renewed: number, endless: number) {
    this.#urls = urls;
    this.#at = first;
    this.#leases = { renewed, endless };
  }

  static async start(urls: readonly string[], first: number, grant: Grant): Promise<HttpDriver> {
    return new HttpDriver(urls, first, await grant(RENEWED_TTL), await grant(ENDLESS_MS / 1000));
  }

  async *#responses(path: string, fields: object, timeoutMs: number): AsyncGenerator<Body> {
    const at = this.#at;
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      const sent = request(`${this.#urls[at]}/v3/${path}`, { method: "POST", signal });
      sent.on("error", () => {}).end(JSON.stringify(fields));
      const [input] = (await once(sent, "response")) as [IncomingMessage];
      for await (const line of createInterface({ input })) {
        const body = JSON.parse(line) as Body;
        const failure = body.message ?? (body.error as Body | undefined)?.message;
        if (failure !== undefined) throw new ResponseError(failure);
        yield body;
      }
      if (!input.complete) throw new Error("the response is incomplete");
    } catch (error) {
      if (error instanceof ResponseError && !error.message.includes("timed out")) throw error;
      if (this.#at === at) this.#at = (at + 1) % this.#urls.length;
      if (error instanceof ResponseError) throw error;
      throw new Error(signal.aborted ? "timed out" : "connection refused or lost");
    }
  }

  async #call(path: string, fields: object, timeoutMs = REQUEST_MS): Promise<Body | undefined> {
    let last: Body | undefined;
    for await (const body of this.#responses(path, fields, timeoutMs)) last = body;
    return last;
  }

  put(key: string, value: string): Promise<unknown> {
    return this.#call("kv/put", { key: base64(key), value: base64(value) });
  }

  get(key: string): Promise<unknown> {
    return this.#call("kv/range", { key: base64(key) });
  }

  async watch(key: string, onResponse: (version?: number) => void): Promise<never> {
    for (let next = 0; ; await delay(RETRY_MS)) {
      const fields = { create_request: { key: base64(key), start_revision: next } };
      try {
        for await (const { result } of this.#responses("watch", fields, ENDLESS_MS)) {
          if (result?.canceled) throw new ResponseError("required revision has been compacted");
          const last = result?.events?.at(-1)?.kv.mod_revision;
          if (last === undefined && next > 0) continue;
          next = Number(last ?? result?.header?.revision) + 1;
          if (last === undefined) onResponse();
          for (const { kv } of result?.events ?? []) onResponse(Number(kv.version));
        }
      } catch (error) {
        if (error instanceof ResponseError) throw error;
      }
    }
  }

  async holdLease(onRenewed: () => void): Promise<void> {
    const fields = { ID: this.#leases.renewed };
    for (let renewedMs = performance.now(); performance.now() - renewedMs < RENEWED_TTL * 1000;) {
      const body = await this.#call("lease/keepalive", fields, RENEWAL_MS).catch(() => undefined);
      if (body?.result !== undefined) {
        if (body.result.TTL === undefined) return;
        renewedMs = performance.now();
        onRenewed();
      }
      await delay(body?.result === undefined ? RETRY_MS : RENEWAL_MS);
    }
  }

  async acquire(queue: string, name: string, timeoutMs: number) {
    const lease = this.#leases.endless;
    const path = queue === "lock" ? "lock/lock" : "election/campaign";
    await this.#call(path, { name: base64(name), lease }, timeoutMs);
    return () => this.#call("kv/deleterange", { key: base64(queueKey(name, lease)) });
  }
}
