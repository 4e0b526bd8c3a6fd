// SPDX-License-Identifier: Apache-2.0

import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import type * as Grpc from "@grpc/grpc-js";
import { asError } from "../base/error-text.ts";
import { timerDelay } from "../base/timer-delay.ts";
import { dialProblem, prefaceProblem } from "./dial-error.ts";
import { parseEndpoint } from "./endpoint.ts";
import { GrpcCall } from "./grpc-call.ts";
import { routeCredentials } from "./grpc-credentials.ts";
import { LOOK_UP_OPTION, RESOLVER_SCHEME, registerResolver } from "./grpc-resolver.ts";
import { loadGrpc } from "./load-grpc.ts";
import { dialAddress, type Route } from "./socket.ts";
import {
  type CallRequest,
  type Link,
  type LinkCall,
  type LinkEvents,
  type LinkSettings,
  type ResponseSink,
  STREAM_WINDOW_BYTES,
  type Transport,
} from "./transport.ts";

/**
 * A connection has 2^30 stream IDs. After the last one, grpc-js keeps the connection and fails every call,
 * so a link ends before that. The margin is for interceptors that repeat calls.
 */
const CALLS_MAX = 2 ** 29;
const NEW_SOCKETS = "net.client.socket";
/** One for all captures: a dial that starts within another one belongs only to the inner one. */
const scope = new AsyncLocalStorage<object>();

/**
 * Runs `work`, and reports the client sockets that it opens, also asynchronously, until the
 * returned function is called.
 */
function captureSockets(work: () => void, onSocket: (socket: Socket) => void): () => void {
  const listener = (message: unknown): void => {
    if (scope.getStore() === listener) onSocket((message as { socket: Socket }).socket);
  };
  subscribe(NEW_SOCKETS, listener);
  scope.run(listener, work);
  return () => unsubscribe(NEW_SOCKETS, listener);
}

/** Settings of `@grpc/grpc-js`. They apply to the channel of each endpoint. */
export interface GrpcOptions {
  /** Channel options such as `grpc.primary_user_agent`; they override the client's own. */
  readonly channelOptions?: Grpc.ChannelOptions | undefined;
  /** Channel credentials, instead of `tls`. They may be composed with call credentials. */
  readonly credentials?: Grpc.ChannelCredentials | undefined;
  /** Run for every call and stream. Messages are encoded `Buffer`s. */
  readonly interceptors?: readonly Grpc.Interceptor[] | undefined;
}

/** The transport on `@grpc/grpc-js`, which this loads. A connection takes `callsMax` calls. */
export function grpcTransport(options: GrpcOptions = {}, callsMax = CALLS_MAX): Transport {
  const grpc = loadGrpc();
  registerResolver(grpc);
  return (route, settings, events) =>
    new GrpcLink(grpc, options, route, settings, events, callsMax);
}

/** A channel that is used for a single connection. */
class GrpcLink implements Link {
  socket: Socket | undefined;
  readonly #grpc: typeof Grpc;
  readonly #route: Route;
  readonly #events: LinkEvents;
  readonly #hasInterceptors: boolean;
  readonly #closing = new AbortController();
  /** The TCP sockets that grpc-js has opened. */
  readonly #dialled = new Set<Socket>();
  #client: Grpc.Client | undefined;
  #stopCapture = (): void => {};
  #setRef = (_isRef: boolean): void => {};
  #callsLeft: number;
  #problem: string | undefined;
  #state: "connecting" | "ready" | "ended" = "connecting";

  constructor(
    grpc: typeof Grpc,
    options: GrpcOptions,
    route: Route,
    settings: LinkSettings,
    events: LinkEvents,
    callsMax: number,
  ) {
    this.#callsLeft = callsMax;
    this.#grpc = grpc;
    this.#route = route;
    this.#events = events;
    this.#hasInterceptors = (options.interceptors?.length ?? 0) > 0;
    try {
      this.#connect(options, settings);
    } catch (error) {
      queueMicrotask(() => events.onEnd(dialProblem(asError(error), route)));
    }
  }

  #connect(options: GrpcOptions, settings: LinkSettings): void {
    const route = this.#route;
    const credentials = routeCredentials(this.#grpc, options.credentials, route, {
      signal: this.#closing.signal,
      dialled: (socket) => this.#adopt(socket),
      opened: (socket) => this.#opened(socket),
      failed: (error) => {
        this.#problem = dialProblem(error, route);
      },
    });
    this.#client = new this.#grpc.Client(targetOf(route), credentials, {
      ...channelOptions(route, settings),
      ...options.channelOptions,
      interceptors: [...(options.interceptors ?? [])],
    });
    const channel = this.#client.getChannel();
    this.#stopCapture = captureSockets(
      () => channel.getConnectivityState(true),
      (socket) => this.#adopt(socket),
    );
    queueMicrotask(() => this.#follow(channel));
  }

  start(request: CallRequest, sink: ResponseSink): LinkCall {
    const call = new GrpcCall(sink, this.#hasInterceptors);
    if (this.#state === "ready" && this.#callsLeft-- === 0) {
      // The channel stays open until `destroy`: a call that an interceptor delays would hang on a closed one.
      this.#state = "ended";
      this.#events.onEnd("the connection has used up its stream IDs");
    }
    if (this.#state === "ready" && this.#client) call.start(this.#grpc, this.#client, request);
    else call.end("unsent");
    return call;
  }

  setRef(isRef: boolean): void {
    this.#setRef(isRef);
  }

  destroy(): void {
    this.#end();
    this.#closing.abort();
    this.socket?.destroy();
    for (const socket of this.#dialled) socket.destroy();
  }

  /** grpc-js cannot cancel a dial, and a black-holed one would keep the process alive for minutes. */
  #adopt(socket: Socket): void {
    if (this.#dialled.has(socket)) return;
    this.#dialled.add(socket);
    socket.unref();
    socket.on("error", (error) => {
      this.#problem ??= dialProblem(error, this.#route);
    });
    if (this.#closing.signal.aborted) process.nextTick(() => socket.destroy());
  }

  /** grpc-js would keep the process alive for any call, also for a lease's keep-alive stream. */
  #opened(socket: Socket): void {
    this.#stopCapture();
    const [ref, unref] = [socket.ref.bind(socket), socket.unref.bind(socket)];
    unref();
    socket.ref = () => socket;
    socket.unref = () => socket;
    this.#setRef = (isRef) => void (isRef ? ref() : unref());
    this.socket = socket;
    this.#problem = prefaceProblem("EOF");
    socket.on("error", (error) => {
      this.#problem = prefaceProblem(error.message);
    });
  }

  #follow(channel: Grpc.ChannelInterface): void {
    if (this.#state === "ended") return;
    const { READY, TRANSIENT_FAILURE } = this.#grpc.connectivityState;
    const state = channel.getConnectivityState(false);
    if (state === TRANSIENT_FAILURE || (this.#state === "ready" && state !== READY)) {
      // A failure before any socket was opened is one of name resolution.
      const problem = this.#problem ?? dialProblem(new Error("ENOTFOUND"), this.#route);
      this.#state = "ended";
      // Not within grpc-js's own change of state.
      queueMicrotask(() => this.#end());
      return this.#events.onEnd(problem);
    }
    channel.watchConnectivityState(state, Infinity, () => this.#follow(channel));
    if (state !== READY || this.#state === "ready") return;
    this.#state = "ready";
    this.#events.onReady();
  }

  /** Closing the channel keeps it from redialling; calls in flight continue. */
  #end(): void {
    const client = this.#client;
    this.#state = "ended";
    this.#client = undefined;
    this.#stopCapture();
    if (client !== undefined) queueMicrotask(() => client.close());
  }
}

function targetOf({ endpoint, proxy }: Route): string {
  const address = dialAddress(proxy === undefined ? endpoint : parseEndpoint(proxy.address));
  if (address.path !== undefined) return `unix:${address.path}`;
  const { host, port } = address;
  return `${RESOLVER_SCHEME}:${host.includes(":") ? `[${host}]` : host}:${port}`;
}

function channelOptions({ endpoint, lookUp }: Route, settings: LinkSettings): Grpc.ChannelOptions {
  return {
    "grpc.default_authority": endpoint.target.startsWith("unix:")
      ? "localhost"
      : endpoint.authority,
    [LOOK_UP_OPTION]: lookUp,
    "grpc.primary_user_agent": "etcdx",
    "grpc.max_receive_message_length": settings.receiveBytesMax,
    "grpc.keepalive_time_ms": timerDelay(settings.keepaliveTimeMs),
    "grpc.keepalive_timeout_ms": timerDelay(settings.keepaliveTimeoutMs),
    "grpc.keepalive_permit_without_calls": Number(settings.keepaliveWithoutCalls),
    "grpc-node.flow_control_window": STREAM_WINDOW_BYTES,
    "grpc.enable_channelz": 0,
    // Retries, proxies and sharing of connections are decided above the transport.
    "grpc.enable_retries": 0,
    "grpc.enable_http_proxy": 0,
    "grpc.use_local_subchannel_pool": 1,
  };
}
