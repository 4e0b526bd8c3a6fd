// SPDX-License-Identifier: Apache-2.0

import type { Metadata } from "./metadata.ts";

/** Why a call ended before its handler ended it. */
export type CancelReason = "cancelled" | "deadline" | "connection-closed";

/** Trailing metadata: lower-case names; values of names ending in `-bin` are base64. */
export type Trailers = readonly (readonly [name: string, value: string])[];

export interface CallInfo {
  /** `/package.Service/Method`. */
  readonly path: string;
  readonly metadata: Metadata;
  /** `address:port` of the client, or "@" on a unix socket. */
  readonly peerAddress: string;
  /** `address:port` of the local end of the connection; undefined if there is none. */
  readonly localAddress?: string | undefined;
  /** Whether the peer has disabled HTTP/2's server push, as proxies do and grpc-go does not. */
  readonly disablesPush?: boolean | undefined;
  /** The common name of the client's certificate, if it was verified. */
  readonly certificateName: string | undefined;
  /** The client's deadline, by the endpoint's monotonic clock; undefined: none. */
  readonly deadlineMs: number | undefined;
  /** True once the call was answered, failed or cancelled; further actions are ignored. */
  readonly ended: boolean;
  /** For a call that continues when the client for whom it was made leaves: whether that has happened. */
  readonly hasClientLeft?: (() => boolean) | undefined;
  /** For a call of the member itself: its write is proposed at once or never. */
  readonly cannotWait?: boolean | undefined;
}

/** Observes one call. Messages are valid only during the method. */
export interface CallObserver {
  received?(message: Uint8Array): void;
  /** Long answers are not passed on. */
  answered?(message: Uint8Array): void;
  /** A message of the answer is on its way, however long it is. */
  sent?(bytes: number): void;
  /** The handler has ended the call, with code 0 for success. */
  ended?(code: number, message: string): void;
  /** The client has left before that, or the deadline has passed. */
  left?(reason: CancelReason): void;
}

/** Returns the observer of a call that begins, if it is to have one. */
export type Observe = (call: CallInfo) => CallObserver | undefined;

/** A call with one request and one response. */
export interface UnaryCall extends CallInfo {
  /** Tells somebody else, too, what happens to the call from now on. */
  observe(observer: CallObserver): void;
  /** Answers and ends the call. The bytes may be reused when this returns. */
  respond(message: Uint8Array): void;
  /**
   * The same with a message in pieces. The connection takes over their memory and frees it after
   * sending: each piece needs its own, and it must not be used again.
   */
  respondPages(pages: readonly Uint8Array[]): void;
  /**
   * Reserves memory for a response that is being built, until the call ends.
   * After `false` the endpoint holds too much for
   * slow clients, and the call has failed; its error begins with `consequence`, if given.
   */
  reserveResponseBytes(bytes: number, consequence?: string): boolean;
  /** To be called when the response is discarded, and built again. */
  releaseResponseBytes(): void;
  /** Ends the call with a status other than OK. */
  fail(code: number, message: string, trailers?: Trailers): void;
  /**
   * Ends the work for the call. A handler must call this if it stops without an answer because the
   * call has ended: until then its work counts among the client's concurrent calls.
   */
  release(): void;
  /** Sets the function to call if the call ends early; only the last one set is called. */
  onCancel(listener: (reason: CancelReason) => void): void;
}

/** A call with a stream of requests, of responses, or of both. */
export interface StreamCall extends CallInfo {
  /** See `UnaryCall`. */
  observe(observer: CallObserver): void;
  /**
   * Sends a message; the bytes may be reused when this returns. After `false` more than the
   * stream's high mark waits: stop until `onDrain`.
   */
  write(message: Uint8Array): boolean;
  /**
   * The same for a message whose later parts go to other streams, too, in the same turn; only there
   * where that saves something.
   */
  writeShared?: ((head: Uint8Array, shared: readonly Uint8Array[]) => boolean) | undefined;
  /** Writes a message in pages as in `UnaryCall.respondPages`; only streams of a connection have it. */
  writePages?(pages: readonly Uint8Array[]): boolean;
  /**
   * Sends messages in pieces without a copy: they must stay unchanged until this has returned true
   * or, if it returned false, until `onDrain`.
   */
  lend(messages: readonly (readonly Uint8Array[])[]): boolean;
  /**
   * Reserves memory for a message that is about to be built. After `false` nothing is reserved and the
   * call goes on: the handler waits or fails it.
   */
  tryReserveResponseBytes(bytes: number): boolean;
  /** To be called when that message is written: its unsent part then counts instead. */
  releaseResponseBytes(): void;
  /** Message bytes that the client's windows or its socket have not accepted yet. */
  readonly bufferedBytes: number;
  /** Ends the call with status OK, after everything that was written. */
  end(): void;
  /** Ends the call with another status than OK, after everything that was written. */
  fail(code: number, message: string, trailers?: Trailers): void;
  /** Stops `onMessage`; the client may send one window more and then has to wait. */
  pause(): void;
  /** Resumes; messages that arrived meanwhile are delivered before this returns. */
  resume(): void;
}

/** The events of a stream for its handler. Messages are valid only during the call. */
export interface StreamListener {
  onMessage(message: Uint8Array): void;
  /** The client has ended its side. */
  onHalfClose(): void;
  /**
   * The client's next message is unreadable, and no more are read. The call has to fail with this
   * error, after the answers to earlier messages; without this method it fails at once.
   */
  onUnreadable?(code: number, message: string): void;
  /** The call ended early; nothing can be sent any more. Not called after `end` or `fail`. */
  onCancel(reason: CancelReason): void;
  /** After `write` or `lend` returned false: there is room again. */
  onDrain?(): void;
  /** `bufferedBytes` has fallen, whether or not `onDrain` is due. */
  onSent?(): void;
}

/**
 * Called in the turn in which the request arrived. `message` is valid only during the call.
 * Exceptions are not caught: they are programming errors.
 */
export type UnaryHandler = (call: UnaryCall, message: Uint8Array) => void;

/** Called when the headers have arrived, before the first message. */
export type StreamHandler = (call: StreamCall) => StreamListener;
