// SPDX-License-Identifier: Apache-2.0

import { Agent, type ClientRequest, type IncomingMessage, request } from "node:http";
import { Agent as SecureAgent, request as secureRequest } from "node:https";
import type { LookupFunction, OnReadOpts, Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { isSecureUrl } from "../../base/secure-url.ts";
import { addressOfUrl } from "../../base/url-address.ts";
import { socketLookup } from "../../platform/name-resolver.ts";
import type { OutgoingTls } from "../tls/index.ts";

const READ_TIMEOUT_MS = 5000;
/** As in etcd, a dial may take this much longer than the election timeout. */
const DIAL_EXTRA_MS = 1000;
/** URLs whose last success is remembered; a further one replaces the oldest. */
const WORKING_URLS_MAX = 256;
/** Maximum size of a buffered response; peers' responses are short. */
const ANSWER_BYTES_MAX = 100 * 1024 * 1024;

export interface PeerRequest {
  /** A peer URL of the member. */
  readonly url: string;
  readonly path: string;
  readonly method: "GET" | "POST";
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | string;
  /** Fails after this time without data. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** `ask` rejects a longer response. */
  readonly bytesMax?: number;
  /** For frequent requests: a handshake costs more than all of their responses. */
  readonly keepsConnection?: boolean;
  /** The socket's option: its input goes there instead of to Node's HTTP client. */
  readonly onread?: OnReadOpts;
}

export interface PeerAnswer {
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  readonly body: Buffer;
}

export interface PeerClientOptions {
  readonly tls?: OutgoingTls;
  readonly readTimeoutMs?: number;
  /** Sets the time limit of a dial. Without it, the read timeout is the limit. */
  readonly electionTimeoutMs?: number;
  /** The local address of connections; chosen by the system if absent. */
  readonly localAddress?: string | undefined;
}

/** Sends requests to other members, over plain connections or TLS according to their URLs. */
export class PeerClient {
  /** A stream without data for this long is dead: a live one has a heartbeat every 1.6 s. */
  readonly readTimeoutMs: number;
  /** An address that accepts no connection in this time has failed. */
  readonly dialTimeoutMs: number;
  readonly #tls: OutgoingTls | undefined;
  readonly #localAddress: string | undefined;
  readonly #kept = new Agent({ keepAlive: true });
  #keptSecure: SecureAgent | undefined;
  /** The number of each URL's last successful response, oldest first. */
  readonly #working = new Map<string, number>();
  #successes = 0;

  constructor(options: PeerClientOptions = {}) {
    this.#tls = options.tls;
    this.readTimeoutMs = options.readTimeoutMs ?? READ_TIMEOUT_MS;
    this.dialTimeoutMs = (options.electionTimeoutMs ?? this.readTimeoutMs) + DIAL_EXTRA_MS;
    this.#localAddress = options.localAddress;
  }

  /** A member's URLs, beginning with the one that worked last, for a stream or any other request. */
  inOrder(urls: readonly string[]): readonly string[] {
    const success = (url: string): number => this.#working.get(url) ?? 0;
    return urls.toSorted((a, b) => success(b) - success(a));
  }

  #worked(url: string): void {
    this.#working.delete(url);
    this.#working.set(url, ++this.#successes);
    const [oldest = ""] = this.#working.keys();
    if (this.#working.size > WORKING_URLS_MAX) this.#working.delete(oldest);
  }

  /**
   * Opens a request to a peer, usually with a separate connection. Whatever is wrong with the address
   * or the certificates is an error of the request.
   */
  open(options: Omit<PeerRequest, "body">): ClientRequest {
    let opened: ClientRequest;
    // The resolver's time does not count for the dial: a slow one must not make a peer unreachable.
    const limitDial = (): void => limitConnecting(opened, "connect", this.dialTimeoutMs);
    let isResolving = false;
    const lookup: LookupFunction = (host, wanted, done) => {
      isResolving = true;
      socketLookup(host, wanted, (...found) => {
        limitDial();
        done(...found);
      });
    };
    try {
      opened = this.#open(options, lookup);
    } catch (error) {
      return failedRequest(error);
    }
    const { url, timeoutMs } = options;
    opened.setNoDelay(true);
    opened.setTimeout(timeoutMs, () => {
      // The caller may have changed the limit.
      opened.destroy(new Error(`no response within ${opened.socket?.timeout ?? timeoutMs} ms`));
    });
    const connectMs = Math.min(timeoutMs, this.readTimeoutMs);
    limitConnecting(opened, isSecureUrl(url) ? "secureConnect" : "connect", connectMs);
    if (!isResolving) limitDial();
    opened.once("response", ({ statusCode }) => {
      if (statusCode === 200 || statusCode === 204) this.#worked(url);
    });
    return opened;
  }

  #open(options: Omit<PeerRequest, "body">, lookup: LookupFunction): ClientRequest {
    const { url, path, method, headers, signal, onread, keepsConnection = false } = options;
    const address = addressOfUrl(url);
    if (address === undefined) throw new Error(`${url} has no host`);
    const common = {
      method,
      path,
      headers: { ...headers },
      ...address,
      lookup,
      ...(this.#localAddress === undefined ? {} : { localAddress: this.#localAddress }),
      ...(signal === undefined ? {} : { signal }),
      ...(onread === undefined ? {} : { onread }),
    };
    if (!isSecureUrl(url)) return request({ ...common, agent: keepsConnection && this.#kept });
    const security = this.#tls?.();
    const agent = keepsConnection && this.#secureAgent(security?.options);
    const opened = secureRequest({ ...common, ...security?.options, agent });
    opened.once("socket", (socket) => {
      if (!opened.reusedSocket) security?.watch(socket as TLSSocket);
    });
    return opened;
  }

  /**
   * Node reuses a connection only if the check of names is the agent's own. Sessions are not resumed:
   * that would skip the check, and the current certificates.
   */
  #secureAgent({ checkServerIdentity }: ConnectionOptions = {}): SecureAgent {
    this.#keptSecure ??= new SecureAgent({
      keepAlive: true,
      maxCachedSessions: 0,
      ...(checkServerIdentity && { checkServerIdentity }),
    });
    return this.#keptSecure;
  }

  /** Sends a request and reads the response. Rejects if there is none. */
  async ask(options: PeerRequest): Promise<PeerAnswer> {
    const { body } = options;
    const opened = this.open({
      ...options,
      headers: {
        ...options.headers,
        ...(body === undefined ? {} : { "Content-Length": String(Buffer.byteLength(body)) }),
      },
    });
    const answered = answerTo(opened, options.bytesMax);
    opened.end(body);
    return answered;
  }
}

/** A request that has no connection, and fails with this error. */
function failedRequest(error: unknown): ClientRequest {
  return request({
    createConnection: () => {
      throw error;
    },
  });
}

/** A peer may take long to respond, but not to take the connection and to secure it. */
function limitConnecting(opened: ClientRequest, isReady: string, limitMs: number): void {
  if (opened.destroyed) return;
  const timer = setTimeout(() => {
    opened.destroy(new Error(`no connection within ${limitMs} ms`));
  }, limitMs);
  const ready = (): void => clearTimeout(timer);
  const watch = (socket: Socket): void => {
    if (opened.reusedSocket) ready();
    else socket.once(isReady, ready);
  };
  if (opened.socket) watch(opened.socket);
  else opened.once("socket", watch);
  opened.once("close", ready);
}

export function answerTo(opened: ClientRequest, bytesMax = ANSWER_BYTES_MAX): Promise<PeerAnswer> {
  return new Promise((resolve, reject) => {
    opened.on("error", reject);
    opened.on("response", (response) => {
      readWhole(response, bytesMax).then((body) => {
        resolve({ status: response.statusCode ?? 0, headers: response.headers, body });
      }, reject);
    });
  });
}

/** Reads a body up to a limit; rejects with a `RangeError` beyond it. */
export async function readWhole(body: Duplex | IncomingMessage, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new RangeError(`more than ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
