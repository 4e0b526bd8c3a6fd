// SPDX-License-Identifier: Apache-2.0

import { GrpcCode } from "../../base/grpc-code.ts";
import { invariant } from "../../base/invariant.ts";
import type { CallInfo, CallObserver, CancelReason, Trailers } from "./call.ts";
import type { Deadlined } from "./deadline-wheel.ts";
import type { HeldBytes } from "./held-bytes.ts";
import { type H2Limits, heldLimitText, heldTooMuch } from "./limits.ts";
import type { Metadata } from "./metadata.ts";
import type { MethodCounters } from "./method-table.ts";

const NO_TRAILERS: Trailers = [];
/** Responses up to this size do not fail because other clients hold too much. */
export const SMALL_RESPONSE_BYTES: number = 32 * 1024;

/** What calls share with all others of their endpoint or connection. */
export interface CallHost {
  readonly limits: H2Limits;
  nowMs(): number;
  readonly held: HeldBytes;
}

/**
 * One call of any client: counted, limited, observed and ended here. Its client is at the other
 * end of a connection (`ServerStream`), or in this process (`LocalCall`).
 */
export abstract class ServerCall implements CallInfo, Deadlined {
  readonly deadlineMs: number | undefined;
  ended = false;
  wheelNext: Deadlined | undefined = undefined;
  wheelPrevious: Deadlined | undefined = undefined;
  wheelSlot = -1;
  protected readonly counters: MethodCounters;
  #observers: CallObserver[] | undefined;
  #reservedBytes = 0;
  #startedMs = 0;

  constructor(host: CallHost, counters: MethodCounters, deadlineMs: number | undefined) {
    this.counters = counters;
    this.deadlineMs = deadlineMs;
    counters.started++;
    if (counters.took !== undefined) this.#startedMs = host.nowMs();
  }

  get path(): string {
    return this.counters.path;
  }

  protected abstract readonly host: CallHost;
  abstract readonly metadata: Metadata;
  abstract readonly peerAddress: string;
  abstract readonly localAddress: string | undefined;
  abstract readonly certificateName: string | undefined;

  /** Tells the client how the call has ended, behind what was sent before. */
  protected abstract sendEnd(code: number, message: string, trailers: Trailers): void;

  /** Forgets what was sent and has not left yet. */
  protected abstract drop(): void;

  /** Tells the handler, if there is one, that the call ended without it. */
  protected abstract notifyCancel(reason: CancelReason): void;

  observe(observer: CallObserver): void {
    this.#observers ??= [];
    this.#observers.push(observer);
  }

  /** Call this before the handler: it offers the call to the observer of all calls. */
  protected begin(): void {
    const { observers } = this.counters;
    if (observers.length === 0) return;
    for (const observe of observers) {
      const observer = observe(this);
      if (observer !== undefined) this.observe(observer);
    }
  }

  fail(code: number, message: string, trailers: Trailers = NO_TRAILERS): void {
    invariant(code !== GrpcCode.ok, "a call fails with a status other than OK");
    if (this.ended) return;
    this.finish(code, message);
    this.sendEnd(code, message, trailers);
  }

  /** Fails the call for a reason that its handler has to be told. */
  protected abort(code: number, message: string): void {
    if (this.ended) return;
    this.#leave(code, "cancelled");
    this.sendEnd(code, message, NO_TRAILERS);
    this.notifyCancel("cancelled");
  }

  /** The client has cancelled the call or has gone. */
  cancel(reason: CancelReason = "cancelled"): void {
    this.drop();
    if (this.ended) return;
    this.#leave(GrpcCode.canceled, reason);
    this.notifyCancel(reason);
  }

  deadlineReached(): void {
    if (this.ended) return;
    this.#leave(GrpcCode.deadlineExceeded, "deadline");
    this.drop();
    this.sendEnd(GrpcCode.deadlineExceeded, "context deadline exceeded", NO_TRAILERS);
    this.notifyCancel("deadline");
  }

  /** Ends the call, without its handler. */
  #leave(code: number, reason: CancelReason): void {
    const observers = this.#observers;
    this.#observers = undefined;
    this.finish(code, "");
    if (observers !== undefined) for (const observer of observers) observer.left?.(reason);
  }

  /** Marks the call as ended for its handler and counts it. */
  protected finish(code: number, message: string): void {
    this.ended = true;
    this.releaseResponseBytes();
    this.counters.countHandled(code);
    this.counters.took?.(this.host.nowMs() - this.#startedMs);
    if (this.#observers === undefined) return;
    for (const observer of this.#observers) observer.ended?.(code, message);
  }

  tryReserveResponseBytes(bytes: number): boolean {
    if (this.ended) return false;
    const { held, limits } = this.host;
    if (this.#reservedBytes + bytes <= SMALL_RESPONSE_BYTES) held.add(bytes);
    else if (!held.reserve(bytes, limits.heldBytesMax)) return false;
    this.#reservedBytes += bytes;
    return true;
  }

  releaseResponseBytes(): void {
    this.host.held.add(-this.#reservedBytes);
    this.#reservedBytes = 0;
  }

  reserveResponseBytes(bytes: number, consequence?: string): boolean {
    if (this.tryReserveResponseBytes(bytes)) return true;
    const { limits } = this.host;
    const text = `etcdx: ${consequence}: responses use too much memory (${heldLimitText(limits)})`;
    this.abort(GrpcCode.resourceExhausted, consequence === undefined ? heldTooMuch(limits) : text);
    return false;
  }

  /** To be called with each request before the handler gets it. */
  protected observeRequest(message: Uint8Array): void {
    if (this.#observers === undefined) return;
    for (const observer of this.#observers) observer.received?.(message);
  }

  protected countReceived(bytes: number): void {
    this.counters.messagesReceived++;
    this.counters.bytesReceived += bytes;
  }

  /** Checks and counts a message to be sent; false if it is too large and the call has failed. */
  protected checkSend(messageBytes: number, message?: Uint8Array): boolean {
    const { maxSendBytes } = this.host.limits;
    if (messageBytes > maxSendBytes) {
      const sizes = `(${messageBytes} vs. ${maxSendBytes})`;
      this.abort(GrpcCode.resourceExhausted, `trying to send message larger than max ${sizes}`);
      return false;
    }
    this.counters.messagesSent++;
    this.counters.bytesSent += messageBytes;
    if (this.#observers === undefined) return true;
    for (const observer of this.#observers) {
      if (message !== undefined) observer.answered?.(message);
      observer.sent?.(messageBytes);
    }
    return true;
  }

  /** The refusal of a request by its size; undefined if it is within the limit. */
  protected receiveProblem(bytes: number): string | undefined {
    const { maxReceiveBytes } = this.host.limits;
    if (bytes <= maxReceiveBytes) return undefined;
    return `grpc: received message larger than max (${bytes} vs. ${maxReceiveBytes})`;
  }
}
