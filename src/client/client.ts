// SPDX-License-Identifier: Apache-2.0

import { AuthService, KVService, LeaseService } from "../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../api/rpc-errors.ts";
import { Balancer } from "./balancer.ts";
import { type Attempt, type CallableMethod, Connection, type DuplexStream } from "./connection.ts";
import { isOver, timeIsOver, within } from "./deadline.ts";
import { type Endpoint, parseEndpoint, type TlsOptions } from "./endpoint.ts";
import {
  ATTEMPTS_MAX,
  type FailedAttempt,
  isLeaderless,
  mayRepeat,
  memberProblemOf,
} from "./error-policy.ts";
import { ClientOptionsError, RpcError, statusText } from "./errors.ts";
import { type ConnectionOptions, LoginKeeper } from "./login.ts";
import { WANTS_LEADER } from "./monitored-link.ts";
import {
  type CallOptions,
  type ClientOptions,
  RECEIVE_BYTES_MAX_DEFAULT,
  SEND_BYTES_MAX_DEFAULT,
  SILENCE_TIMEOUT_DEFAULT_MS,
} from "./options.ts";
import { proxiesFor } from "./proxy.ts";
import { withinRateLimits } from "./rate-limit-wait.ts";

const ROUND_PAUSE_MS = 25;
const ROUND_PAUSE_JITTER = 0.1;
/** Between attempts at a member that cannot serve, while no other one is healthy. */
const STALL_PAUSE_MS = 250;
/** Writes that never succeed without a leader. A transaction may be a serializable read. */
const NEEDS_LEADER: ReadonlySet<string> = new Set([
  KVService.put.path,
  KVService.deleteRange.path,
  LeaseService.leaseGrant.path,
  LeaseService.leaseRevoke.path,
]);
/** Details of the error of a call whose client is closed. */
export const CLOSED = "grpc: the client connection is closing";

/** Whether it is harmless to send a request twice. */
export type Repeatable = { readonly repeatable: boolean };

/** A duplex stream that its owner reopens when it breaks. */
export interface ResumableStream extends DuplexStream {
  readonly connection: Connection;
}

/** A client of one cluster: calls rotate through its healthy endpoints, or wait for one. */
export class Client {
  readonly endpoints: readonly string[];
  /** @internal */
  readonly seeksLeader: boolean;
  readonly #options: ConnectionOptions;
  readonly #parsed: readonly Endpoint[];
  readonly #balancer: Balancer;
  readonly #login: LoginKeeper;
  #isClosed = false;
  /** Only kept with `onWait`. */
  #wasServed = false;
  #hopeless: RpcError | undefined;

  /** @throws {ClientOptionsError} without endpoints or with contradictory limits */
  constructor(options: ClientOptions) {
    checkOptions(options);
    this.endpoints = options.endpoints;
    this.seeksLeader = options.seeksLeader === true;
    this.#parsed = options.endpoints.map(parseEndpoint);
    const tls = tlsOf(this.#parsed, options);
    // Another transport may have credentials of its own.
    const mayHaveCertificate =
      tls !== undefined && (tls.certificate ?? options.dialer) !== undefined;
    this.#login = new LoginKeeper(options, mayHaveCertificate, {
      authenticate: (user, callOptions) => this.call(AuthService.authenticate, user, callOptions),
      tryRead: async (callOptions) => {
        const request = KVService.range.request.encode({
          key: "\0",
          serializable: true,
          countOnly: true,
        });
        const outcome = await this.#attempt(KVService.range, request, callOptions, 0);
        return outcome.kind === "failed" ? outcome.error : undefined;
      },
    });
    this.#options = { ...options, credentials: this.#login };
    const proxies = proxiesFor(this.#parsed, options.ignoresProxy === true ? {} : process.env);
    const connections = this.#parsed.map(
      (endpoint, at) => new Connection({ endpoint, tls, proxy: proxies[at] }, this.#options),
    );
    const { silenceTimeoutMs = SILENCE_TIMEOUT_DEFAULT_MS } = options;
    this.#balancer = new Balancer(connections, silenceTimeoutMs);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * The error with which `onWait` has closed the client, if it has.
   * @internal
   */
  get hopeless(): RpcError | undefined {
    return this.#hopeless;
  }

  /** Whether an endpoint is connected, and its member is not known to be unable to serve. */
  get hasHealthyEndpoint(): boolean {
    return this.#balancer.hasHealthy;
  }

  /**
   * Looks for a healthy member more often for a few seconds, because a lease is about to expire.
   * @internal
   */
  hurry(): void {
    this.#balancer.hurry();
  }

  /**
   * Calls a unary method. A read is retried while servers are unavailable; a write only if it
   * cannot have reached one.
   * @throws {RpcError} if the call failed
   */
  call<Request, Response>(
    method: CallableMethod<Request, Response>,
    request: NoInfer<Request>,
    options: CallOptions = {},
  ): Promise<Response> {
    if (this.#options.waitsForRateLimits !== true)
      return this.#waiting(() => this.#callUntilDone(method, request, options));
    return this.#waiting(() =>
      withinRateLimits(options, (extended) => this.#callUntilDone(method, request, extended)),
    );
  }

  /** Notifies the observer of waiting calls. */
  async #waiting<T>(work: () => Promise<T>): Promise<T> {
    const { onWait } = this.#options;
    if (onWait === undefined) return await work();
    const { promise: givenUp, reject } = Promise.withResolvers<never>();
    const end = onWait((error) => {
      if (this.#wasServed || this.hasHealthyEndpoint) return;
      this.#hopeless = error;
      reject(error);
      // A write that has failed for its caller must not be sent later.
      this.close();
    });
    try {
      const result = await Promise.race([givenUp, work()]);
      this.#wasServed = true;
      return result;
    } finally {
      end();
    }
  }

  async #callUntilDone<Request, Response>(
    method: CallableMethod<Request, Response>,
    request: Request,
    given: CallOptions,
  ): Promise<Response> {
    const bytes = method.request.encode(request);
    const hasDeadline = given.deadlineMs !== undefined;
    // A write that waits at a partitioned member could not be sent to another one.
    const seeksLeader = this.seeksLeader && hasDeadline && NEEDS_LEADER.has(method.path);
    const options = seeksLeader
      ? { ...given, metadata: { ...given.metadata, ...WANTS_LEADER } }
      : given;
    for (let attempt = 0; ; attempt++) {
      if (this.#login.isDueFor(method.path)) await this.#login.renew(options);
      const { generation } = this.#login;
      const outcome = await this.#attempt(method, bytes, options, attempt);
      if (outcome.kind === "answer") return outcome.response;
      if (attempt + 1 < ATTEMPTS_MAX && this.#login.isStale(outcome.error)) {
        this.#login.expire(generation);
        const isLogin = method.path === AuthService.authenticate.path;
        if (generation === this.#login.generation && !isLogin) await this.#login.renew(options);
        continue;
      }
      const { error } = outcome;
      const kind = options.repeatable === true ? "read" : "write";
      if (isOver(options) && memberProblemOf(error) === undefined) throw error;
      const awaitsLeader = seeksLeader && isLeaderless(error);
      const failed = { kind, attempt, hasDeadline, wasServed: false } as const;
      if (!awaitsLeader && !this.#mayRepeat(error, failed)) throw error;
      const quorum = Math.floor(this.#parsed.length / 2) + 1;
      if ((awaitsLeader || memberProblemOf(error) === "stalled") && !this.hasHealthyEndpoint) {
        await within(
          Math.min(STALL_PAUSE_MS, (options.deadlineMs ?? Infinity) - Date.now()),
          options,
        );
      } else if ((attempt + 1) % quorum === 0) await within(roundPauseMs(), options);
    }
  }

  /**
   * Logs in the user of the options, if there is one; later calls log in again when necessary.
   * @throws {RpcError}
   */
  logIn(options: CallOptions = {}): Promise<void> {
    return this.#login.renew(options);
  }

  /**
   * Whether a new stream may be accepted where one was rejected; if so, the next one logs in again.
   * A member that lags behind does not know the newest tokens yet.
   */
  mayReopen(refusal: Pick<RpcError, "details">): boolean {
    const isStale = this.#login.isStale(refusal);
    if (isStale) this.#login.expire();
    return isStale;
  }

  /** Whether a stream that ended with this error is opened again. */
  mayResume(error: unknown, stream: Pick<FailedAttempt, "attempt" | "wasServed">): boolean {
    if (!(error instanceof RpcError)) return false;
    if (this.mayReopen(error)) return true;
    return this.#mayRepeat(error, { ...stream, kind: "stream", hasDeadline: false });
  }

  #mayRepeat(
    error: RpcError,
    failed: Omit<FailedAttempt, "hasHealthyConnection" | "hasOtherEndpoints">,
  ): boolean {
    if (error.details === CLOSED) return false;
    return mayRepeat(error, {
      ...failed,
      hasHealthyConnection: this.hasHealthyEndpoint,
      hasOtherEndpoints: this.#parsed.length > 1,
    });
  }

  async #attempt<Request, Response>(
    method: CallableMethod<Request, Response>,
    bytes: Uint8Array,
    options: CallOptions,
    attempt: number,
  ): Promise<Exclude<Attempt<Response>, { kind: "unconnected" }>> {
    const fail = (error: RpcError, connection?: Connection) => {
      if (options.isOptional !== true) this.#report(method.path, attempt, error, connection);
      return { kind: "failed", error, peer: connection?.endpoint.address ?? "" } as const;
    };
    const patience = this.#patience(options);
    let problem: string | undefined;
    for (;;) {
      if (this.#isClosed) return fail(closed());
      if (isOver(patience)) return fail(timeIsOver(options, problem));
      const connection = this.#balancer.pick();
      const outcome = await connection?.unary(method, bytes, options);
      if (outcome === undefined || outcome.kind === "unconnected") {
        problem = outcome?.problem ?? problem ?? "";
        if (options.failsFast === true && problem !== "") {
          return fail(new RpcError(GrpcCode.unavailable, problem));
        }
        if (!this.#isClosed) await this.#balancer.stateChange(patience);
        continue;
      }
      if (outcome.kind === "answer") return outcome;
      const { code } = outcome.error;
      const isLate = code === GrpcCode.deadlineExceeded;
      if (isLate && connection?.ready !== true) return fail(timeIsOver(options, problem ?? ""));
      // The server has the same deadline, and may end a call just before we do.
      const isLateThere = code === GrpcCode.canceled && isOver(options);
      return fail(isLateThere ? timeIsOver(options) : outcome.error, connection);
    }
  }

  /** How long a call without a deadline waits for a connection. */
  #patience({ deadlineMs, signal, isBackground = false }: CallOptions): CallOptions {
    const limitMs = this.#options.connectTimeoutMs;
    const untilMs = deadlineMs ?? (limitMs === undefined ? undefined : Date.now() + limitMs);
    return {
      ...(untilMs === undefined ? {} : { deadlineMs: untilMs }),
      ...(signal === undefined ? {} : { signal }),
      isBackground,
    };
  }

  #report(method: string, attempt: number, error: RpcError, connection?: Connection): void {
    if (this.seeksLeader && isLeaderless(error)) return;
    const remote = connection?.endpoint.address;
    const local = connection?.localAddress;
    this.#options.onAttemptFailure?.({
      target: this.#parsed[0]?.address.replace(/^[^/]*:\/\//, "") ?? "",
      method,
      attempt,
      error: statusText(error.code, error.details),
      peer:
        remote === undefined || local === undefined
          ? undefined
          : { remote, local, secure: connection?.secure === true },
    });
  }

  /**
   * A ready connection for streams; waits for one if necessary.
   * @throws {RpcError} if the deadline passes first
   */
  async connected(options: CallOptions = {}): Promise<Connection> {
    // A stream cannot be retried automatically, and its token may have expired since the last one.
    await this.#login.renew(options);
    return this.#ready(options);
  }

  /**
   * Opens a stream with the current token. It fails as unavailable if its endpoint goes silent or
   * cannot serve. The caller reopens it then, and after errors that `mayResume` accepts.
   * @throws {RpcError}
   */
  async resumableStream(path: string, options: CallOptions): Promise<ResumableStream> {
    if (this.#login.isDueFor(path)) await this.#login.renew(options);
    const connection = await this.#ready(options);
    return { connection, ...connection.duplexStream(path, { ...options, repeatable: true }) };
  }

  #ready(options: CallOptions): Promise<Connection> {
    return this.#waiting(async () => {
      for (;;) {
        if (this.#isClosed) throw closed();
        const connection = this.#balancer.pick();
        if (connection?.ready === true) return connection;
        if (isOver(options)) throw timeIsOver(options);
        await this.#balancer.stateChange(options);
      }
    });
  }

  /** Calls in flight, and later ones, fail. */
  close(): void {
    this.#isClosed = true;
    this.#balancer.close();
  }
}

/** The first endpoint's scheme decides about TLS for all. */
function tlsOf([first]: readonly Endpoint[], { tls }: ClientOptions): TlsOptions | undefined {
  if (first?.security === "none") return undefined;
  return first?.security === "required" ? (tls ?? {}) : tls;
}

function checkOptions(options: ClientOptions): void {
  if (options.endpoints.length === 0) {
    throw new ClientOptionsError("etcdclient: no available endpoints");
  }
  if (!((options.silenceTimeoutMs ?? 1) > 0)) {
    throw new ClientOptionsError("silenceTimeoutMs must be greater than 0");
  }
  const send = options.sendBytesMax || SEND_BYTES_MAX_DEFAULT;
  const receive = options.receiveBytesMax || RECEIVE_BYTES_MAX_DEFAULT;
  if (receive < send && options.receiveBytesMax && options.sendBytesMax) {
    throw new ClientOptionsError(
      `gRPC message recv limit (${receive} bytes) must be greater than send limit (${send} bytes)`,
    );
  }
}

/** The text is that of Go's gRPC library. */
function closed(): RpcError {
  return new RpcError(GrpcCode.canceled, CLOSED);
}

function roundPauseMs(): number {
  return ROUND_PAUSE_MS * (1 + (Math.random() * 2 - 1) * ROUND_PAUSE_JITTER);
}
