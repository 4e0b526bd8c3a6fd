// SPDX-License-Identifier: Apache-2.0

import { GrpcCode } from "../api/rpc-errors.ts";
import { timerDelay } from "../base/timer-delay.ts";
import { builtinTransport } from "./builtin-transport.ts";
import { timerAt } from "./deadline.ts";
import type { Endpoint } from "./endpoint.ts";
import { EndpointAddresses } from "./endpoint-addresses.ts";
import { RpcError, sizeProblem } from "./errors.ts";
import type { ConnectionOptions } from "./login.ts";
import { MemberSearch } from "./member-search.ts";
import { MessageQueue } from "./message-queue.ts";
import { dropped, type HealthLimits, MonitoredLink } from "./monitored-link.ts";
import {
  type CallOptions,
  HANDSHAKE_TIMEOUT_MAX_MS,
  KEEPALIVE_TIME_MIN_MS,
  KEEPALIVE_TIMEOUT_DEFAULT_MS,
  RECEIVE_BYTES_MAX_DEFAULT,
  RECONNECT_BACKOFF_MAX_MS,
  RECONNECT_BACKOFF_MIN_MS,
  SEND_BYTES_MAX_DEFAULT,
  SILENCE_TIMEOUT_DEFAULT_MS,
} from "./options.ts";
import type { Route } from "./socket.ts";
import type {
  CallEnd,
  CallRequest,
  LinkCall,
  LinkEvents,
  LinkSettings,
  ResponseSink,
} from "./transport.ts";

const BACKOFF_FACTOR = 1.6;
const TIMEOUT_DIGITS_MAX = 8;

/** The properties of a method that a call needs: a descriptor, or less if messages stay encoded. */
export interface CallableMethod<Request, Response> {
  readonly path: string;
  readonly request: { encode(message: Request): Uint8Array };
  readonly response: { decode(bytes: Uint8Array): Response };
}

/** The outcome of one attempt. */
export type Attempt<T> =
  | { readonly kind: "answer"; readonly response: T }
  | { readonly kind: "failed"; readonly error: RpcError; readonly peer: string }
  /** Nothing was sent, or a repeatable request was withdrawn: it can go elsewhere. */
  | { readonly kind: "unconnected"; readonly problem: string };

/** Encoded messages from a server; iterating throws what ended the call, an `RpcError`. */
export interface MessageStream extends AsyncIterable<Uint8Array> {
  cancel(): void;
}

/** Encoded messages in both directions. */
export interface DuplexStream extends MessageStream {
  write(message: Uint8Array): void;
}

/** The connection to one endpoint: a succession of links of one transport, each to one member. */
export class Connection {
  readonly endpoint: Endpoint;
  readonly secure: boolean;
  readonly #route: Route;
  readonly #options: ConnectionOptions;
  readonly #settings: LinkSettings;
  readonly #sendBytesMax: number;
  /** The link for new calls. */
  #link: MonitoredLink | undefined;
  /** Earlier links that still have calls in flight. */
  readonly #draining = new Set<MonitoredLink>();
  #ready = false;
  #isClosed = false;
  #problem = "";
  #backoffMs = RECONNECT_BACKOFF_MIN_MS;
  #backoff: NodeJS.Timeout | undefined;
  #handshake: NodeJS.Timeout | undefined;
  #handshakeTimeouts = 0;
  readonly #observers = new Set<() => void>();
  readonly #addresses = new EndpointAddresses();
  readonly #search = new MemberSearch({
    addresses: this.#addresses,
    dial: (events) => this.#dial(false, events),
    onFound: (link) => this.#switchTo(link),
  });

  constructor(route: Route, options: ConnectionOptions) {
    this.endpoint = route.endpoint;
    this.secure = route.tls !== undefined;
    this.#route = route;
    this.#options = options;
    this.#sendBytesMax = options.sendBytesMax || SEND_BYTES_MAX_DEFAULT;
    this.#settings = {
      receiveBytesMax: options.receiveBytesMax || RECEIVE_BYTES_MAX_DEFAULT,
      keepaliveTimeMs: Math.max(options.keepaliveTimeMs ?? 0, KEEPALIVE_TIME_MIN_MS),
      keepaliveTimeoutMs: options.keepaliveTimeoutMs ?? KEEPALIVE_TIMEOUT_DEFAULT_MS,
      keepaliveWithoutCalls: options.keepaliveWithoutCalls === true,
    };
  }

  get ready(): boolean {
    return this.#ready;
  }

  /** Ready, and not known to be unresponsive, without a leader, stalled or a learner. */
  get healthy(): boolean {
    return this.#ready && this.#link?.isSuspect === false && this.#link.problem === undefined;
  }

  get leaderless(): boolean {
    return this.#link?.problem === "leaderless";
  }

  /** Whether an attempt to connect is still waiting for TCP or TLS. */
  get dialling(): boolean {
    return this.#link?.hasSocket === false || this.#search.isDialling;
  }

  /** Whether calls are in flight. */
  get busy(): boolean {
    return this.#link?.isBusy === true || this.#draining.size > 0;
  }

  /**
   * The last attempt to connect has failed, and the next one is not due: a call now fails with the
   * reason.
   */
  get failing(): boolean {
    return this.#backoff !== undefined;
  }

  /** `host:port` of this end; undefined while there is no connection. */
  get localAddress(): string | undefined {
    return this.#link?.localAddress;
  }

  /** Requests a connection; resolves when its state has changed. */
  async stateChange(deadlineMs: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = timerAt(deadlineMs, resolve)?.unref();
    const stop = this.observe(resolve);
    this.connect();
    await promise;
    stop();
    clearTimeout(timer);
  }

  /** Calls `observer` for each change of state, until the returned function is called. */
  observe(observer: () => void): () => void {
    this.#observers.add(observer);
    return () => this.#observers.delete(observer);
  }

  /** Sends one request once; never rejects. */
  async unary<Request, Response>(
    method: CallableMethod<Request, Response>,
    request: Uint8Array,
    options: CallOptions,
  ): Promise<Attempt<Response>> {
    if (!this.#ready) return { kind: "unconnected", problem: this.#problem };
    const problem = sizeProblem(request, this.#sendBytesMax);
    if (problem !== undefined) return this.#failed(problem);
    let response: Buffer | undefined;
    const end = await new Promise<CallEnd>((resolve) => {
      const message = (bytes: Buffer, isOwned: boolean): void => {
        response = isOwned ? bytes : Buffer.from(bytes);
      };
      this.#start("unary", method.path, request, options, { message, end: resolve });
    });
    if (end === "unsent") return { kind: "unconnected", problem: this.#problem };
    if (end !== undefined) return this.#failed(end);
    if (response === undefined) {
      return this.#failed(new RpcError(GrpcCode.internal, "the server sent no response"));
    }
    return { kind: "answer", response: method.response.decode(response) };
  }

  /**
   * Sends a request with a streamed response. Each message is passed to `take`, encoded and valid
   * only during that call; if `take` throws, the call is canceled.
   * @throws {RpcError} if the call failed
   */
  async stream(
    path: string,
    request: Uint8Array,
    options: CallOptions,
    take: (message: Uint8Array) => void,
  ): Promise<void> {
    let failure: { readonly cause: unknown } | undefined;
    const end = await new Promise<CallEnd>((resolve) => {
      const message = (bytes: Buffer): void => {
        try {
          take(bytes);
        } catch (cause) {
          failure = { cause };
          call?.end(undefined);
        }
      };
      const call = this.#start("server-stream", path, request, options, { message, end: resolve });
    });
    if (failure !== undefined) throw failure.cause;
    if (end !== undefined) throw end === "unsent" ? dropped() : end;
  }

  /**
   * The same for messages that are read one after another, at the caller's pace.
   * @throws {RpcError} for a request above the limit
   */
  serverStream(path: string, request: Uint8Array, options: CallOptions): MessageStream {
    const problem = sizeProblem(request, this.#sendBytesMax);
    if (problem !== undefined) throw problem;
    return this.#openStream("server-stream", path, request, options).messages;
  }

  /** Messages in both directions. One above the limit ends the stream with an `RpcError`. */
  duplexStream(path: string, options: CallOptions): DuplexStream {
    const { call, messages } = this.#openStream("duplex", path, undefined, options);
    const write = (message: Uint8Array): void => {
      const problem = sizeProblem(message, this.#sendBytesMax);
      if (problem === undefined) call?.write(message);
      else call?.end(problem);
    };
    return { write, ...messages };
  }

  #openStream(
    kind: CallRequest["kind"],
    path: string,
    request: Uint8Array | undefined,
    options: CallOptions,
  ): { readonly call: LinkCall | undefined; readonly messages: MessageStream } {
    const cancel = (): void => call?.end(new RpcError(GrpcCode.canceled, "context canceled"));
    const queue = new MessageQueue((bytes) => call?.buffered(-bytes), cancel);
    const call = this.#start(kind, path, request, options, {
      message: (message, isOwned) => {
        call?.buffered(message.length);
        queue.push(isOwned ? message : Buffer.from(message));
      },
      end: (end) => queue.end(end === "unsent" ? dropped() : end),
    });
    return {
      call,
      messages: { cancel, [Symbol.asyncIterator]: () => queue[Symbol.asyncIterator]() },
    };
  }

  #start(
    kind: CallRequest["kind"],
    path: string,
    message: Uint8Array | undefined,
    options: CallOptions,
    sink: ResponseSink,
  ): LinkCall | undefined {
    if (!this.#ready || this.#link === undefined) return void sink.end("unsent");
    const metadata: Record<string, string> = {};
    if (options.deadlineMs !== undefined) {
      const timeout = String(Math.max(Math.ceil(options.deadlineMs - Date.now()), 0));
      const fits = timeout.length <= TIMEOUT_DIGITS_MAX && timeout !== "Infinity";
      if (fits) metadata["grpc-timeout"] = `${timeout}m`;
    }
    const token = this.#options.credentials?.tokenFor(path) ?? "";
    if (token !== "") metadata["token"] = token;
    Object.assign(metadata, options.metadata);
    const isMovable = options.repeatable === true && kind !== "server-stream";
    return this.#link.start({ kind, path, metadata, message }, options, isMovable, sink);
  }

  #failed(error: RpcError): Attempt<never> {
    return { kind: "failed", error, peer: this.endpoint.address };
  }

  /**
   * Dials, unless there is a link or the backoff has not elapsed.
   * @param isAwaited whether a call waits for the connection
   */
  connect(isAwaited = true): void {
    if (this.#link !== undefined || this.#backoff !== undefined || this.#isClosed) return;
    const link: MonitoredLink = this.#dial(isAwaited, {
      onReady: () => {
        if (this.#link === link) this.#connected();
      },
      onEnd: () => {},
    });
    this.#link = link;
    this.#handshake = setTimeout(() => {
      this.#handshakeTimeouts++;
      this.#addresses.avoid(link.remoteAddress);
      this.#retire(link);
    }, timerDelay(this.#handshakeMs)).unref();
  }

  #dial(isAwaited: boolean, { onReady, onEnd }: LinkEvents): MonitoredLink {
    const transport = this.#options.dialer ?? builtinTransport;
    const over = new AbortController();
    const lookUp = (host: string) => this.#addresses.find(host, isAwaited, over.signal);
    const link: MonitoredLink = new MonitoredLink(
      transport({ ...this.#route, lookUp }, this.#settings, {
        onReady,
        onEnd: (problem) => {
          if (this.#link !== link) return onEnd(problem);
          if (!this.#ready) this.#backOff(problem);
          this.#retire(link);
        },
      }),
      () => over.abort(),
    );
    return link;
  }

  /** One tick of the search for another member, which runs while the current one cannot serve. */
  searchMember(isNeeded: boolean): void {
    if (!isNeeded || !this.#ready || this.#link?.isUnfit !== true) return this.#search.stop();
    this.#addresses.avoid(this.#link.remoteAddress);
    this.#search.tick();
  }

  #switchTo(link: MonitoredLink): void {
    const earlier = this.#link;
    if (earlier !== undefined) this.#retire(earlier);
    this.#link = link;
    this.#connected();
    earlier?.moveCalls();
  }

  cancelDial(): void {
    if (this.#search.isDialling) this.#search.cancelTrial();
    if (this.#link?.hasSocket === false) this.#retire(this.#link);
  }

  /** Doubles with each timeout, so that a slow network gets its connection in the end. */
  get #handshakeMs(): number {
    const { dialTimeoutMs = 0, silenceTimeoutMs = SILENCE_TIMEOUT_DEFAULT_MS } = this.#options;
    const grown = silenceTimeoutMs * 2 ** (this.#handshakeTimeouts + 1);
    return Math.max(dialTimeoutMs, Math.min(grown, HANDSHAKE_TIMEOUT_MAX_MS));
  }

  #connected(): void {
    clearTimeout(this.#handshake);
    this.#ready = true;
    this.#problem = "";
    this.#backoffMs = RECONNECT_BACKOFF_MIN_MS;
    this.#handshakeTimeouts = 0;
    this.#changed();
  }

  #backOff(problem: string): void {
    this.#problem = problem;
    this.#backoff = setTimeout(() => {
      this.#backoff = undefined;
      this.#changed();
    }, this.#backoffMs).unref();
    this.#backoffMs = Math.min(this.#backoffMs * BACKOFF_FACTOR, RECONNECT_BACKOFF_MAX_MS);
  }

  /** The link gets no new calls. Writes in flight stay on it: the server may only be slow. */
  #retire(link: MonitoredLink): void {
    clearTimeout(this.#handshake);
    this.#search.stop();
    this.#link = undefined;
    this.#ready = false;
    this.#draining.add(link);
    link.drain(() => this.#draining.delete(link));
    this.#changed();
  }

  /** One tick of the health check. A silent link is replaced. */
  check(limits: HealthLimits): void {
    for (const link of this.#draining) link.check(limits);
    const link = this.#ready ? this.#link : undefined;
    link?.check(limits);
    if (link?.isSilent !== true) return;
    this.#addresses.avoid(link.remoteAddress);
    this.#retire(link);
  }

  /** Takes the connection out of rotation until the endpoint responds again. */
  suspect(): void {
    if (this.#ready) this.#link?.suspect();
  }

  /** Ends the repeatable calls on links that are silent, or whose member cannot serve. */
  moveCalls(): void {
    for (const link of [this.#link, ...this.#draining]) {
      if (link === undefined) continue;
      if (link.isSilent || link.isUnfit) link.moveCalls();
    }
  }

  #changed(): void {
    for (const observer of [...this.#observers]) observer();
  }

  close(): void {
    const links = [this.#link, ...this.#draining];
    this.#isClosed = true;
    this.#ready = false;
    this.#link = undefined;
    this.#search.stop();
    clearTimeout(this.#backoff);
    clearTimeout(this.#handshake);
    for (const link of links) link?.destroy();
    this.#changed();
  }
}
