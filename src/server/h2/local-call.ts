// SPDX-License-Identifier: Apache-2.0
//
// Calls from within the process: for HTTP requests or other methods. Handlers see no difference to
// calls of a connection.

import { lend, reclaim } from "../../base/borrowed-bytes.ts";
import { bytesIn } from "../../base/bytes.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import { Fifo } from "../../base/fifo.ts";
import { freeBytes, joinBytes, takeJoined } from "../../base/free-bytes.ts";
import { GrpcCode } from "../../base/grpc-code.ts";
import { invariant } from "../../base/invariant.ts";
import type {
  CallInfo,
  CancelReason,
  StreamCall,
  StreamHandler,
  StreamListener,
  UnaryCall,
  UnaryHandler,
} from "./call.ts";
import { DeadlineWheel } from "./deadline-wheel.ts";
import { HeldBytes } from "./held-bytes.ts";
import { defaultLimits, type H2Limits, TOO_SLOW } from "./limits.ts";
import type { Metadata } from "./metadata.ts";
import { type Method, type MethodCounters, MethodTable } from "./method-table.ts";
import { type CallHost, ServerCall } from "./server-call.ts";
import { failUnreadable } from "./unreadable.ts";

/** The caller of a call. */
export interface CallerInfo extends Omit<CallInfo, "path" | "ended"> {}

/** The events of a call for its caller. */
export interface AnswerListener {
  /**
   * A message of the answer, valid only during the call. After `false`, no more until `drained`.
   */
  onMessage(message: Uint8Array): boolean;
  /** A single long message in pieces whose memory the listener takes over. */
  onPages?(pages: readonly Uint8Array[]): void;
  /** A long message whose later parts other listeners get in the same turn. */
  onShared?(head: Uint8Array, shared: readonly Uint8Array[]): boolean;
  /** The answer is complete; code 0 means success. Not called after `cancel`. */
  onEnd(code: number, message: string): void;
  /** Called once, last of all: the work for the call has ended. */
  onReleased(): void;
  /** After `send` returned false: the next message may be sent. */
  onReady?(): void;
  /** Bytes of the answer that its reader has not accepted yet. */
  readonly bufferedBytes: number;
}

/** The caller's side of a call. */
export interface LocalCall {
  /** Sends a request; the call keeps the bytes. After `false`, wait for `onReady`. */
  send(message: Uint8Array): boolean;
  /** There are no further requests. */
  halfClose(): void;
  /**
   * The next request is unreadable: the call fails with this error, after the answers to earlier
   * requests.
   */
  unreadable(code: number, message: string): void;
  /** The reader of the answer has room again. */
  drained(): void;
  cancel(): void;
}

/** The state that local calls share with those of connections. */
export interface SharedState {
  readonly limits: H2Limits;
  readonly wheel: DeadlineWheel;
  readonly held: HeldBytes;
  readonly clock: Clock;
}

/** Methods that can be called from within the process. */
export class LocalCalls implements CallHost {
  readonly limits: H2Limits;
  readonly wheel: DeadlineWheel;
  readonly #methods: MethodTable;
  readonly held: HeldBytes;
  readonly #clock: Clock;

  constructor(methods: MethodTable, { limits, wheel, held, clock }: SharedState) {
    this.#methods = methods;
    this.limits = limits;
    this.wheel = wheel;
    this.held = held;
    this.#clock = clock;
  }

  /** Calls within the process for methods without an endpoint. */
  static of(methods: ReadonlyMap<string, Method>, clock: Clock): LocalCalls {
    return new LocalCalls(new MethodTable(methods), {
      limits: defaultLimits,
      wheel: new DeadlineWheel(clock),
      held: new HeldBytes(),
      clock,
    });
  }

  nowMs(): number {
    return this.#clock.monotonicMs();
  }

  /** Reserves memory outside a call, which `held.add` releases; false if there is not enough. */
  reserve(bytes: number): boolean {
    return this.held.reserve(bytes, this.limits.heldBytesMax);
  }

  /**
   * Begins a call of an existing method. Its handler runs within `halfClose`, or at once if it has
   * a stream: the listener may be called before this returns.
   */
  begin(path: string, callerInfo: CallerInfo, listener: AnswerListener): LocalCall {
    const entry = this.#methods.find(path);
    invariant(entry !== undefined, `no method ${path}`);
    const { method, counters } = entry;
    if (method.kind === "unary") {
      return new LocalUnaryCall(this, counters, callerInfo, listener, method.handler);
    }
    const call = new LocalStreamCall(this, counters, callerInfo, listener);
    call.open(method.handler);
    return call;
  }
}

/** A call whose client is in this process. */
abstract class LocalServerCall extends ServerCall {
  readonly metadata: Metadata;
  readonly peerAddress: string;
  readonly localAddress: string | undefined;
  readonly disablesPush: boolean | undefined;
  readonly certificateName: string | undefined;
  readonly hasClientLeft: (() => boolean) | undefined;
  readonly cannotWait: boolean | undefined;
  protected readonly host: LocalCalls;
  protected readonly listener: AnswerListener;

  constructor(
    host: LocalCalls,
    counters: MethodCounters,
    callerInfo: CallerInfo,
    listener: AnswerListener,
  ) {
    super(host, counters, callerInfo.deadlineMs);
    this.host = host;
    this.listener = listener;
    this.metadata = callerInfo.metadata;
    this.peerAddress = callerInfo.peerAddress;
    this.localAddress = callerInfo.localAddress;
    this.disablesPush = callerInfo.disablesPush;
    this.certificateName = callerInfo.certificateName;
    this.hasClientLeft = callerInfo.hasClientLeft;
    this.cannotWait = callerInfo.cannotWait;
    if (callerInfo.deadlineMs !== undefined) host.wheel.add(this, host.nowMs());
  }

  protected sendEnd(code: number, message: string): void {
    this.listener.onEnd(code, message);
  }

  protected drop(): void {}

  /** Passes a response message to the caller; false if it should get no more for now. */
  protected deliver(message: Uint8Array): boolean {
    const lent = lend(message);
    const hasRoom = this.listener.onMessage(lent);
    reclaim(lent);
    return hasRoom;
  }

  protected override finish(code: number, message: string): void {
    super.finish(code, message);
    if (this.wheelSlot >= 0) this.host.wheel.remove(this);
  }

  /** Whether a request is accepted; if not, the call has failed. */
  protected accepts(message: Uint8Array): boolean {
    const problem = this.receiveProblem(message.length);
    if (problem === undefined) this.countReceived(message.length);
    else this.unreadable(GrpcCode.resourceExhausted, problem);
    return problem === undefined;
  }

  unreadable(code: number, message: string): void {
    this.abort(code, message);
  }
}

class LocalUnaryCall extends LocalServerCall implements UnaryCall, LocalCall {
  readonly #handler: UnaryHandler;
  #request: Uint8Array | undefined;
  #onCancel: ((reason: CancelReason) => void) | undefined;
  #isWorking = false;
  #isReleased = false;

  constructor(
    host: LocalCalls,
    counters: MethodCounters,
    callerInfo: CallerInfo,
    listener: AnswerListener,
    handler: UnaryHandler,
  ) {
    super(host, counters, callerInfo, listener);
    this.#handler = handler;
  }

  send(message: Uint8Array): boolean {
    this.#request = message;
    return true;
  }

  halfClose(): void {
    const request = this.#request;
    if (request === undefined || this.ended || !this.accepts(request)) return;
    this.#request = undefined;
    this.#isWorking = true;
    this.begin();
    const lent = lend(request);
    this.observeRequest(lent);
    this.#handler(this, lent);
    reclaim(lent);
  }

  drained(): void {}

  respond(message: Uint8Array): void {
    if (!this.ended && this.checkSend(message.length, message)) {
      this.finish(GrpcCode.ok, "");
      this.deliver(message);
      this.listener.onEnd(GrpcCode.ok, "");
    }
    this.release();
  }

  respondPages(pages: readonly Uint8Array[]): void {
    if (this.listener.onPages === undefined) {
      const message = takeJoined(pages);
      this.respond(message);
      return freeBytes(message);
    }
    const length = bytesIn(pages);
    if (!this.ended && this.checkSend(length)) {
      this.finish(GrpcCode.ok, "");
      this.listener.onPages(pages);
      this.listener.onEnd(GrpcCode.ok, "");
    }
    this.release();
  }

  override fail(code: number, message: string): void {
    super.fail(code, message);
    this.release();
  }

  release(): void {
    if (!this.#isWorking) return;
    this.#isWorking = false;
    this.#released();
  }

  #released(): void {
    if (this.#isReleased) return;
    this.#isReleased = true;
    this.listener.onReleased();
  }

  onCancel(listener: (reason: CancelReason) => void): void {
    this.#onCancel = listener;
  }

  protected override notifyCancel(reason: CancelReason): void {
    this.#onCancel?.(reason);
    if (!this.#isWorking) this.#released();
  }
}

class LocalStreamCall extends LocalServerCall implements StreamCall, LocalCall {
  #handler: StreamListener | undefined;
  #isPaused = false;
  /** Requests that arrived while the handler was paused: the caller sends no further ones. */
  readonly #waiting = new Fifo<Uint8Array>();
  /** The caller's end of the requests or its error, after its last request. */
  #ending: ((listener: StreamListener | undefined) => void) | undefined;
  #wantsDrain = false;

  get writeShared(): StreamCall["writeShared"] {
    return this.listener.onShared === undefined ? undefined : this.#writeShared;
  }

  readonly #writeShared = (head: Uint8Array, shared: readonly Uint8Array[]): boolean => {
    const bytes = head.length + bytesIn(shared);
    if (this.ended || !this.checkSend(bytes) || !this.#hasRoom()) return false;
    if (this.listener.onShared?.(head, shared) === false) this.#wantsDrain = true;
    return !this.#wantsDrain;
  };

  open(handler: StreamHandler): void {
    this.begin();
    this.#handler = handler(this);
  }

  get bufferedBytes(): number {
    return this.listener.bufferedBytes;
  }

  send(message: Uint8Array): boolean {
    if (this.ended || !this.accepts(message)) return false;
    this.#waiting.push(message);
    this.#deliver();
    return !this.#isPaused;
  }

  halfClose(): void {
    this.#endBehindRequests((listener) => listener?.onHalfClose());
  }

  override unreadable(code: number, message: string): void {
    this.#endBehindRequests((listener) => failUnreadable(this, listener, code, message));
  }

  #endBehindRequests(ending: (listener: StreamListener | undefined) => void): void {
    this.#ending = ending;
    this.#deliver();
  }

  #deliver(): void {
    while (!this.#isPaused && !this.ended) {
      const message = this.#waiting.shift();
      if (message === undefined) break;
      const lent = lend(message);
      this.observeRequest(lent);
      this.#handler?.onMessage(lent);
      reclaim(lent);
    }
    const ending = this.#ending;
    if (this.#isPaused || this.ended || ending === undefined) return;
    this.#ending = undefined;
    ending(this.#handler);
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#deliver();
    if (!this.#isPaused && !this.ended) this.listener.onReady?.();
  }

  write(message: Uint8Array): boolean {
    if (this.ended || !this.checkSend(message.length, message) || !this.#hasRoom()) return false;
    if (!this.deliver(message)) this.#wantsDrain = true;
    return !this.#wantsDrain;
  }

  lend(messages: readonly (readonly Uint8Array[])[]): boolean {
    let hasRoom = true;
    for (const pieces of messages) {
      const message = joinBytes(pieces);
      hasRoom = this.write(message);
      freeBytes(message);
    }
    return hasRoom;
  }

  /** False if the handler kept writing although the client accepts too little. */
  #hasRoom(): boolean {
    if (this.listener.bufferedBytes <= this.host.limits.streamQueueBytesMax) return true;
    this.abort(GrpcCode.resourceExhausted, TOO_SLOW);
    return false;
  }

  drained(): void {
    if (!this.#wantsDrain || this.ended) return;
    this.#wantsDrain = false;
    this.#handler?.onDrain?.();
  }

  end(): void {
    if (this.ended) return;
    this.finish(GrpcCode.ok, "");
    this.listener.onEnd(GrpcCode.ok, "");
  }

  protected override finish(code: number, message: string): void {
    super.finish(code, message);
    // Must come after `onEnd`, which follows in this turn.
    queueMicrotask(() => this.listener.onReleased());
  }

  protected override notifyCancel(reason: CancelReason): void {
    this.#handler?.onCancel(reason);
  }
}
