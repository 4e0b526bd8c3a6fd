// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import type { ErrorCode } from "../../api/http2/frames.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import { type HttpHandler, peerAddressOf } from "../net/index.ts";
import type { Observe } from "./call.ts";
import { Connection, type ConnectionShare, type RequestKinds } from "./connection.ts";
import { DeadlineWheel } from "./deadline-wheel.ts";
import { FlushQueue } from "./flush-queue.ts";
import { HeldBytes } from "./held-bytes.ts";
import { Intake } from "./intake.ts";
import { defaultKeepalive, defaultLimits, type H2Limits, type KeepaliveOptions } from "./limits.ts";
import { LocalCalls } from "./local-call.ts";
import { type CallTook, type Method, type MethodCounters, MethodTable } from "./method-table.ts";
import { OutputPool } from "./output.ts";
import { Admission, type IsExempt } from "./request-queue.ts";

const never = (): boolean => false;

export interface GrpcEndpointOptions {
  /** By path: `/package.Service/Method`. */
  readonly methods: ReadonlyMap<string, Method>;
  readonly clock: Clock;
  readonly limits?: Partial<H2Limits>;
  /** Shared with the endpoints of other threads; by default the endpoint has its own. */
  readonly held?: HeldBytes;
  /** The bytes of waiting requests, which are shared like `held`. */
  readonly waiting?: HeldBytes;
  readonly keepalive?: Partial<KeepaliveOptions>;
  /** Answers plain HTTP requests, on connections that may make them. */
  readonly http?: HttpHandler;
  /** The name in the client's certificate, read once per connection; none by default. */
  readonly certificateNameOf?: (socket: Socket) => string | undefined;
  /** Hear of every call. */
  readonly observers?: readonly Observe[];
  /** Called with the duration of each call, from its headers to its end. */
  readonly callTook?: CallTook | undefined;
  /** Whether the server has so much work that further unary requests should wait. */
  readonly isBusy?: () => boolean;
  /** Requests that never wait; none by default. */
  readonly isExempt?: IsExempt;
  /**
   * Whether the handlers are so far behind that connections should not be read. This delays renewals
   * and pings too, so it must not depend on a disk or on Raft.
   */
  readonly isBacklogged?: () => boolean;
  /** A connection that has called this method is read even while the queues are full. */
  readonly renewalPath?: string;
  /** Called when a client broke the protocol or a limit, with the code of its GOAWAY. */
  readonly onProtocolError?: (peerAddress: string, code: ErrorCode, reason: string) => void;
}

/** Serves gRPC over HTTP/2 on given sockets. */
export class GrpcEndpoint {
  /** Counters for metrics; written by the endpoint only. */
  openStreams = 0;
  connectionsAccepted = 0;
  protocolErrors = 0;
  /** The same methods for callers within the process, with the same counters and limits. */
  readonly calls: LocalCalls;
  readonly #connections = new Set<Connection>();
  readonly #methods: MethodTable;
  readonly #share: ConnectionShare;
  readonly #limits: { -readonly [name in keyof H2Limits]: H2Limits[name] };
  readonly #wheel: DeadlineWheel;
  readonly #held: HeldBytes;
  #draining = false;
  #onEmpty: (() => void)[] = [];

  constructor(options: GrpcEndpointOptions) {
    const given = { ...defaultLimits, ...options.limits };
    const limits = {
      ...given,
      maxConcurrentStreams: streamsMax(given.maxConcurrentStreams),
      initialWindowBytes: Math.min(given.initialWindowBytes, given.streamWindowBytes),
    };
    const { isBusy = never, isExempt = never, isBacklogged = never } = options;
    const turns = new Intake(options.clock, isBusy);
    const admission = new Admission(limits, turns, options.waiting ?? new HeldBytes(), isExempt);
    this.#limits = limits;
    this.#held = options.held ?? new HeldBytes();
    this.#methods = new MethodTable(options.methods, options.observers, options.callTook);
    this.#wheel = new DeadlineWheel(options.clock);
    this.calls = new LocalCalls(this.#methods, {
      limits,
      wheel: this.#wheel,
      held: this.#held,
      clock: options.clock,
    });
    this.#share = {
      methods: this.#methods,
      limits,
      keepalive: { ...defaultKeepalive, ...options.keepalive },
      clock: options.clock,
      wheel: this.#wheel,
      output: {
        pool: new OutputPool(),
        flushQueue: new FlushQueue(),
        backlogBytesMax: limits.socketBacklogBytesMax,
      },
      held: this.#held,
      intake: new Intake(options.clock, () => admission.isFull || isBacklogged()),
      renewalIntake: new Intake(options.clock, isBacklogged),
      renewalPath: options.renewalPath,
      admission,
      http: options.http,
      certificateNameOf: options.certificateNameOf ?? (() => undefined),
      streamOpened: () => {
        this.openStreams++;
      },
      streamClosed: () => {
        this.openStreams--;
      },
      protocolError: (peerAddress, code, reason) => {
        this.protocolErrors++;
        options.onProtocolError?.(peerAddress, code, reason);
      },
      connectionClosed: (connection) => this.#closed(connection),
    };
  }

  /** Bytes of answers that wait for clients or are being built, and of incomplete requests. */
  get heldBytes(): number {
    return this.#held.total;
  }

  get openConnections(): number {
    return this.#connections.size;
  }

  /** Per method, in the order of registration. */
  get counters(): MethodCounters[] {
    return this.#methods.counters();
  }

  /** Changes the limit of concurrent calls per connection, also for open connections. */
  limitStreams(maxConcurrentStreams: number): void {
    this.#limits.maxConcurrentStreams = streamsMax(maxConcurrentStreams);
  }

  /** Takes over a socket; `firstBytes` were already read from it. */
  accept(socket: Socket, firstBytes?: Buffer, kinds: RequestKinds = "grpc"): void {
    if (socket.destroyed) return;
    const connection = new Connection(socket, this.#share, peerAddressOf(socket), kinds);
    this.connectionsAccepted++;
    this.#connections.add(connection);
    connection.start(firstBytes);
    if (this.#draining) connection.drain();
  }

  /**
   * Asks every client to leave and resolves when all connections are closed. Calls in flight are
   * finished, however long that takes; `close` ends them.
   */
  async drain(): Promise<void> {
    this.#draining = true;
    for (const connection of this.#connections) connection.drain();
    if (this.#connections.size === 0) return;
    await new Promise<void>((resolve) => {
      this.#onEmpty.push(resolve);
    });
  }

  /** Closes every connection at once; handlers get `connection-closed`. */
  close(): void {
    this.#draining = true;
    for (const connection of this.#connections) connection.destroy();
    this.#wheel.close();
  }

  #closed(connection: Connection): void {
    this.#connections.delete(connection);
    if (this.#connections.size > 0) return;
    const waiting = this.#onEmpty;
    this.#onEmpty = [];
    for (const resolve of waiting) resolve();
  }
}

/** 0 means no limit. */
function streamsMax(given: number): number {
  return given || Number.POSITIVE_INFINITY;
}
