// SPDX-License-Identifier: Apache-2.0
//
// The records that threads exchange about calls. A call's number is free again after the record that
// ends it: `answer`, `answerPages`, `end` or `released`.

/** From a client's thread to the member's. */
export const ToMember = {
  /** Who calls, with which headers; calls name it by its number. `first`: the number. */
  caller: 1,
  /** A call with one request. `first`: method and caller, `second`: how long it may take. */
  unary: 2,
  /** A call with a stream of requests, which follow. `first` and `second` are as for `unary`. */
  stream: 3,
  message: 4,
  halfClose: 5,
  /** The client's next message is unreadable. `first`: the code. */
  unreadable: 6,
  /** The client no longer waits for the response. */
  cancel: 7,
  /** The stream's unsent bytes have fallen to half of `AHEAD_BYTES`. */
  drained: 8,
  /** The stream has sent a window of requests, and waits for `resume`. */
  windowFull: 9,
} as const;

/** From the main thread to a client's. */
export const ToClient = {
  /** The only message of a response, and its end. */
  answer: 1,
  message: 2,
  /** `first`: the code. */
  end: 3,
  /** Work for a call that the client has left is over. */
  released: 4,
  /** The handler has taken the stream's requests, and wants more. */
  resume: 6,
  /** Bytes that messages have in common. `first`: their number; with 0 all earlier ones are over. */
  shared: 7,
  /** A message: `first` bytes of its own, then the numbers of shared ones. It counts as held on its way. */
  parts: 8,
  /** As `answer` and `message`, for a long one that is next in the thread's `PageChannel`. */
  answerPages: 9,
  messagePages: 10,
} as const;

/** Unsent bytes of a stream's response; beyond that the handler waits. */
export const AHEAD_BYTES: number = 1024 * 1024;

/** Numbers of shared bytes: they wrap around after the last one. */
export const SHARED_MAX = 1024;

/** Callers that the main thread remembers for each other thread. */
export const CALLERS_MAX = 4096;
const CALLER_BITS = 12;

/** `second` of a call without a deadline, or with one beyond 49 days, which only the client thread enforces. */
export const NO_TIMEOUT = 0xffff_ffff;

export function methodAndCaller(method: number, caller: number): number {
  return ((method << CALLER_BITS) | caller) >>> 0;
}

export function methodOf(both: number): number {
  return both >>> CALLER_BITS;
}

export function callerOf(both: number): number {
  return both & (CALLERS_MAX - 1);
}

/** A caller as text: who it is, and its headers. */
export interface CallerText {
  readonly peerAddress: string;
  readonly localAddress?: string | undefined;
  readonly disablesPush?: boolean | undefined;
  readonly certificateName?: string | undefined;
  readonly fields: readonly (readonly [name: string, value: string])[];
}
