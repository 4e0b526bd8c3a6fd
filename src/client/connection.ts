// SPDX-License-Identifier: Apache-2.0

import { GrpcCode } from "../api/rpc-errors.ts";
import { WireError, WireReader } from "../base/wire-reader.ts";
import { builtinTransport } from "./builtin-transport.ts";
import { timerAt } from "./deadline.ts";
import { type Demand, Dialler } from "./dialler.ts";
import type { Endpoint } from "./endpoint.ts";
import { RpcError, sizeProblem } from "./errors.ts";
import type { ConnectionOptions } from "./login.ts";
import { MessageQueue } from "./message-queue.ts";
import { dropped, type HealthLimits, type MonitoredLink } from "./monitored-link.ts";
import {
  type CallOptions,
  KEEPALIVE_TIME_MIN_MS,
  KEEPALIVE_TIMEOUT_DEFAULT_MS,
  RECEIVE_BYTES_MAX_DEFAULT,
  SEND_BYTES_MAX_DEFAULT,
} from "./options.ts";
import type { Route } from "./socket.ts";
import type { CallEnd, CallRequest, LinkCall, LinkSettings, ResponseSink } from "./transport.ts";

const TIMEOUT_DIGITS_MAX = 8;

/** The properties of a method that a call needs: a descriptor, or less if messages stay encoded. */
export interface CallableMethod<Request, Response> {
  readonly path: string;
  readonly request: { encode(message: Request): Uint8Array };
  readonly response: { decode(bytes: Uint8Array): Response; read?(reader: WireReader): Response };
}

/** etcd 3.5 and 3.6 return names that are not UTF-8. They become `ByteText`. */
function decodeResponse<Response>(
  codec: CallableMethod<never, Response>["response"],
  bytes: Uint8Array,
): Response {
  try {
    return codec.decode(bytes);
  } catch (error) {
    if (!(error instanceof WireError) || codec.read === undefined) throw error;
    return codec.read(WireReader.lenient(bytes));
  }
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
  readonly #options: ConnectionOptions;
  readonly #sendBytesMax: number;
  /** The link for new calls. */
  #link: MonitoredLink | undefined;
  /** Earlier links that still have calls in flight. */
  readonly #draining = new Set<MonitoredLink>();
  #isClosed = false;
  /** The last link stopped responding, so whatever is behind the endpoint may do that again. */
  #wasSilent = false;
  readonly #observers = new Set<() => void>();
  readonly #dialler: Dialler;

  constructor(route: Route, options: ConnectionOptions) {
    this.endpoint = route.endpoint;
    this.secure = route.tls !== undefined;
    this.#options = options;
    this.#sendBytesMax = options.sendBytesMax || SEND_BYTES_MAX_DEFAULT;
    const settings: LinkSettings = {
      receiveBytesMax: options.receiveBytesMax || RECEIVE_BYTES_MAX_DEFAULT,
      keepaliveTimeMs: Math.max(options.keepaliveTimeMs ?? 0, KEEPALIVE_TIME_MIN_MS),
      keepaliveTimeoutMs: options.keepaliveTimeoutMs ?? KEEPALIVE_TIMEOUT_DEFAULT_MS,
      keepaliveWithoutCalls: options.keepaliveWithoutCalls === true,
    };
    const transport = options.dialer ?? builtinTransport;
    this.#dialler = new Dialler({
      dialTimeoutMs: options.dialTimeoutMs ?? 0,
      open: (lookUp, events) => transport({ ...route, lookUp }, settings, events),
      needsCheck: () => this.ready || this.#wasSilent,
      hasLink: () => this.ready,
      onFound: (link) => this.#switchTo(link),
      onLost: (link) => {
        if (this.#link === link) this.#switchTo(undefined);
      },
      onChange: () => this.#changed(),
    });
  }

  get ready(): boolean {
    return this.#link !== undefined;
  }

  /** Ready, and not known to be unresponsive, without a leader, stalled or a learner. */
  get healthy(): boolean {
    return this.#link?.isSuspect === false && this.#link.problem === undefined;
  }

  get leaderless(): boolean {
    return this.#link?.problem === "leaderless";
  }

  /** Whether an attempt to connect is still waiting for TCP or TLS. */
  get dialling(): boolean {
    return this.#dialler.isDialling;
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
    return !this.ready && this.#dialler.isFailing;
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
    this.connect({ isNeeded: true, isAwaited: true });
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
    if (!this.ready) return { kind: "unconnected", problem: this.#dialler.problem };
    const problem = sizeProblem(request, this.#sendBytesMax);
    if (problem !== undefined) return this.#failed(problem);
    let response: Buffer | undefined;
    const end = await new Promise<CallEnd>((resolve) => {
      const message = (bytes: Buffer, isOwned: boolean): void => {
        response = isOwned ? bytes : Buffer.from(bytes);
      };
      this.#start("unary", method.path, request, options, { message, end: resolve });
    });
    if (end === "unsent") return { kind: "unconnected", problem: this.#dialler.problem };
    if (end !== undefined) return this.#failed(end);
    if (response === undefined) {
      return this.#failed(new RpcError(GrpcCode.internal, "the server sent no response"));
    }
    return { kind: "answer", response: decodeResponse(method.response, response) };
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
   * Starts a server-streaming call whose messages the caller reads at its own pace.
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
    if (this.#link === undefined) return void sink.end("unsent");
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

  /** Dials while there is no link, or while the client needs a healthy one and this one is not. */
  connect(demand: Demand): void {
    if (this.#isClosed) return;
    const link = this.#link;
    const isWanted = link === undefined || (demand.isNeeded && (link.isUnfit || link.isSuspect));
    if (isWanted) this.#dialler.run(demand);
    else this.#dialler.stop();
  }

  /** Dials more often for a few seconds, because a lease is about to expire. */
  hurry(): void {
    this.#dialler.hurry();
  }

  /** Cancels the attempts that keep the process alive, and starts none until the next `connect`. */
  pauseDials(): void {
    this.#dialler.pause();
  }

  /** The earlier link gets no new calls. Writes in flight stay on it: the server may only be slow. */
  #switchTo(link: MonitoredLink | undefined): void {
    const earlier = this.#link;
    this.#link = link;
    this.#wasSilent = link === undefined && earlier?.isSilent === true;
    if (earlier !== undefined) {
      this.#draining.add(earlier);
      earlier.drain(() => this.#draining.delete(earlier));
    }
    this.#changed();
    if (link !== undefined) earlier?.moveCalls();
    if (link !== undefined && this.healthy) this.moveCalls();
  }

  /** One tick of the health check. A silent link is replaced. */
  check(limits: HealthLimits): void {
    for (const link of this.#draining) link.check(limits);
    this.#link?.check(limits);
    if (this.#link?.isSilent === true) this.#switchTo(undefined);
  }

  /** Takes the connection out of rotation until the endpoint responds again. */
  suspect(): void {
    this.#link?.suspect();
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
    this.#link = undefined;
    this.#dialler.stop();
    for (const link of links) link?.destroy();
    this.#changed();
  }
}
