// SPDX-License-Identifier: Apache-2.0
//
// Short HTTP requests between threads: health, versions, metrics and pages for debugging, which
// only the main thread can serve.

import { Readable, Writable } from "node:stream";
import type { Endpoint, Endpoints } from "../http/index.ts";
import { respondError } from "../http/index.ts";
import type { HttpRequest, HttpResponse } from "../net/index.ts";

export interface ForwardedHttpRequest {
  readonly id: number;
  readonly path: string;
  readonly method: string | undefined;
  readonly url: string | undefined;
  readonly headers: NodeJS.Dict<string[]>;
  readonly remoteAddress: string | undefined;
}

export interface HttpAnswer {
  readonly id: number;
  readonly status: number;
  readonly headers: readonly (readonly [name: string, value: string | number])[];
  readonly body: Uint8Array;
}

/** Health and metrics paths, which a client thread serves itself while the main thread is blocked. */
const TELLS_HEALTH = /^\/(?:health|livez|readyz|metrics)(?:\/|$)/;
/** How long the main thread may be silent until they are served without it. */
const PATIENCE_MS = 800;

/** Asks the main thread. */
export class MainThreadHttpProxy implements Endpoints {
  readonly #ask: (question: ForwardedHttpRequest) => void;
  /** How long the main thread has been silent, in milliseconds. */
  readonly #silentMs: () => number;
  readonly #waiting = new Map<number, (answer: HttpAnswer) => void>();
  #lastId = 0;

  constructor(ask: (question: ForwardedHttpRequest) => void, silentMs: () => number) {
    this.#ask = ask;
    this.#silentMs = silentMs;
  }

  get(path: string): Endpoint {
    return async (request, response) => {
      const id = ++this.#lastId;
      const { method, url, headersDistinct: headers } = request;
      const answered = Promise.withResolvers<HttpAnswer | undefined>();
      this.#waiting.set(id, answered.resolve);
      this.#ask({ id, path, method, url, headers, remoteAddress: request.socket.remoteAddress });
      // A member that works may take its time to find out how it is.
      const watch = setInterval(() => {
        if (this.#silentMs() >= PATIENCE_MS) answered.resolve(undefined);
      }, PATIENCE_MS / 8);
      if (!TELLS_HEALTH.test(path)) clearInterval(watch);
      const answer = await answered.promise;
      clearInterval(watch);
      this.#waiting.delete(id);
      if (answer === undefined) return this.#tellSilence(path, response);
      response.statusCode = answer.status;
      for (const [name, value] of answer.headers) response.setHeader(name, value);
      response.end(answer.body);
    };
  }

  answered(answer: HttpAnswer): void {
    this.#waiting.get(answer.id)?.(answer);
  }

  #tellSilence(path: string, response: HttpResponse): void {
    const sinceMs = this.#silentMs();
    const since = new Date(Date.now() - sinceMs).toISOString();
    if (path === "/metrics") {
      response.setHeader("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
      response.end(
        "# HELP etcdx_member_silent_seconds Seconds for which the main thread has not responded to client threads.\n" +
          "# TYPE etcdx_member_silent_seconds gauge\n" +
          `etcdx_member_silent_seconds ${sinceMs / 1000}\n`,
      );
      return;
    }
    const reason = `the member is stuck since ${since}: it waits for its disk, or for a CPU`;
    respondError(response, 503, JSON.stringify({ health: "false", reason }));
  }
}

/** Serves an HTTP request that a client thread has forwarded. */
export async function serveForwardedRequest(
  endpoints: Endpoints,
  { id, path, method, url, headers, remoteAddress }: ForwardedHttpRequest,
): Promise<HttpAnswer> {
  const request = Object.assign(Readable.from([]), {
    method,
    url,
    headersDistinct: headers,
    socket: { remoteAddress },
  }) as unknown as HttpRequest;
  const response = new KeptResponse();
  const endpoint = endpoints.get(path);
  if (endpoint === undefined) respondError(response, 404, "404 page not found");
  else {
    const query = new URL(url ?? "/", "http://member").searchParams;
    await endpoint(request, response, query);
  }
  await response.written;
  const { statusCode: status, fields, body } = response;
  return { id, status, headers: [...fields], body: Buffer.concat(body) };
}

class KeptResponse extends Writable implements HttpResponse {
  statusCode = 200;
  readonly headersSent = false;
  readonly fields = new Map<string, string | number>();
  readonly body: Uint8Array[] = [];
  readonly written: Promise<void>;
  readonly #written = Promise.withResolvers<void>();

  constructor() {
    super();
    this.written = this.#written.promise;
  }

  setHeader(name: string, value: string | number): void {
    this.fields.set(name, value);
  }

  override _write(chunk: Uint8Array, _encoding: BufferEncoding, done: () => void): void {
    this.body.push(Buffer.from(chunk));
    done();
  }

  override _final(done: () => void): void {
    done();
    this.#written.resolve();
  }
}
