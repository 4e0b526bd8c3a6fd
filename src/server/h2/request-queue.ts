// SPDX-License-Identifier: Apache-2.0
//
// Backpressure by stream, for one connection (ADR 30).
//
// A busy server must stop taking requests, but it cannot just stop reading the socket: lease renewals,
// probes and cancellations share the connection with the flood, and would wait behind it. So the
// connection is read, and only the start of its requests is delayed, in two places:
//
// - A complete request waits in this queue. Connections with waiting requests are served in rotation
//   (`intake.ts`); in one "turn" of that rotation, a connection starts about 64 KiB of requests.
// - A request that is larger than its stream's window waits at the client. It is "granted" the rest of
//   the window while the granted requests of the thread fit a budget, and returns its share when it
//   starts or is canceled.
//
// For example, a client sends 50 puts of 1 MB to a busy server whose budget is 3 MB. The server receives
// two of them and 64 KiB of each other one, and keeps responding to renewals. Each put that starts lets
// one more arrive. While a connection has a backlog, its new streams get a window of only 1 KiB, so
// further requests stay in the client's memory.

import type { HeldBytes } from "./held-bytes.ts";
import type { Intake, Usage, Waiting } from "./intake.ts";
import type { H2Limits } from "./limits.ts";

/** Requests that a connection starts in one turn, in bytes. */
const TURN_BYTES = 64 * 1024;
/** Bytes charged in a turn for each request's frames, in addition to its message. */
const FRAMES_BYTES = 64;
/** Memory counted for each request's objects, in addition to its message. */
const OBJECTS_BYTES = 1024;
/**
 * Bytes charged for each request while the server stays busy, so that a connection starts at most 16 at
 * a time: a full turn can be more than a slow cluster applies.
 */
const BUSY_FRAMES_BYTES = 4096;
/** A connection whose waiting requests take more memory gets narrow stream windows. */
const BACKLOG_BYTES = 2 * 1024 * 1024;
/** The initial window on a connection with a backlog of requests: enough for renewals and probes. */
const NARROW_WINDOW_BYTES = 1024;
/** The initial window on a connection that has sent a large request and has no backlog: it saves a round trip. */
const WIDE_WINDOW_BYTES = 2 * 1024 * 1024;
/** Large requests that a thread receives concurrently, beyond one per connection. */
const GRANTED_BYTES_MAX = 16 * 1024 * 1024;
/** Waiting requests of all threads; above it, connections that send much and renew nothing are not read. */
const WAITING_BYTES_MAX = 256 * 1024 * 1024;

/** Whether a request starts however busy the server is. `message` is undefined for plain HTTP. */
export type IsExempt = (path: string, message: Uint8Array | undefined) => boolean;

export interface QueuedRequest {
  /** Passes the request to its handler. */
  startRequest(): void;
}

/** What the request queues of one endpoint share. */
export class Admission {
  /** Bytes of large requests that may be sent and have not started yet. */
  grantedBytes = 0;
  readonly grantedBytesMax: number;
  /** Connections with wide windows. Each can send its connection window before it can be stopped. */
  readonly wide = new Set<Waiting>();
  readonly wideMax: number;
  readonly waitingBytesMax: number;
  /** Gives connections their turns while the server is not busy. */
  readonly turns: Intake;
  /** Bytes in the queues of all threads. They have their own limit, so that they fail no response. */
  readonly waiting: HeldBytes;
  readonly isExempt: IsExempt;

  constructor(limits: H2Limits, turns: Intake, waiting: HeldBytes, isExempt: IsExempt) {
    this.grantedBytesMax = Math.min(limits.heldBytesMax / 16, GRANTED_BYTES_MAX);
    this.waitingBytesMax = Math.min(limits.heldBytesMax / 4, WAITING_BYTES_MAX);
    this.wideMax = Math.floor(limits.heldBytesMax / 4 / limits.connectionWindowBytes);
    this.turns = turns;
    this.waiting = waiting;
    this.isExempt = isExempt;
  }

  get isFull(): boolean {
    return this.waiting.total > this.waitingBytesMax;
  }
}

/** The interface of a connection for its queue. */
export interface QueueHost<Request> {
  readonly limits: H2Limits;
  nowMs(): number;
  /** Lets the client send the rest of a large request. */
  widen(request: Request): void;
  /** Changes the initial window of all streams. */
  setInitialWindow(bytes: number): void;
}

/** The requests of one connection that wait for their start, or for their window. */
export class RequestQueue<Request extends QueuedRequest> implements Waiting {
  readonly #host: QueueHost<Request>;
  readonly #admission: Admission;
  readonly #usage: Usage;
  /** In their order of arrival, each with the size of its message. */
  readonly #complete = new Map<Request, number>();
  readonly #withoutWindow = new Map<Request, number>();
  readonly #granted = new Map<Request, number>();
  #completeBytes = 0;
  /** Saved up over the turns of a server that stays busy, for a request that is larger than one. */
  #creditBytes = 0;
  #awaitsTurn = false;
  #isNarrow = false;

  constructor(host: QueueHost<Request>, admission: Admission, usage: Usage) {
    this.#host = host;
    this.#admission = admission;
    this.#usage = usage;
  }

  /** Whether a complete request has to be added instead of started. */
  mustWait(path: string, message: Uint8Array | undefined): boolean {
    const { turns, waiting, waitingBytesMax, isExempt } = this.#admission;
    const isNext = this.#complete.size === 0;
    if (isNext && (!turns.isBusy() || this.#usage.isLight(this.#host.nowMs()))) return false;
    // Some connections are read even if the queues are full. The server has limits too.
    return waiting.total <= 2 * waitingBytesMax && !isExempt(path, message);
  }

  add(request: Request, bytes: number): void {
    this.#admission.wide.delete(this);
    this.#withoutWindow.delete(request);
    this.#complete.set(request, bytes);
    this.#count(bytes + OBJECTS_BYTES);
    this.#update();
  }

  /** A request of this size needs more than its stream's initial window. */
  requestWindow(request: Request, bytes: number, hasFewIncomplete: boolean): void {
    if (this.#withoutWindow.has(request)) return;
    const { wide, wideMax, turns } = this.#admission;
    const isAlone = this.#complete.size + this.#withoutWindow.size + this.#granted.size === 0;
    if (isAlone && hasFewIncomplete && wide.size < wideMax && !turns.isBusy()) wide.add(this);
    this.#withoutWindow.set(request, bytes + OBJECTS_BYTES);
    this.#update();
  }

  /** The connection has many incomplete requests, or is closed. */
  endWideWindows(): void {
    if (this.#admission.wide.delete(this)) this.#update();
  }

  /** The request has started or ended. */
  remove(request: Request): void {
    if (this.#complete.size + this.#withoutWindow.size + this.#granted.size === 0) return;
    const bytes = this.#complete.get(request);
    if (bytes !== undefined) this.#count(-bytes - OBJECTS_BYTES);
    this.#admission.grantedBytes -= this.#granted.get(request) ?? 0;
    this.#complete.delete(request);
    this.#withoutWindow.delete(request);
    this.#granted.delete(request);
    this.#update();
  }

  /** The connection's turn. */
  takeHeld(): void {
    const staysBusy = this.#admission.turns.isBusy();
    const framesBytes = staysBusy ? BUSY_FRAMES_BYTES : FRAMES_BYTES;
    this.#usage.add(TURN_BYTES, this.#host.nowMs());
    this.#creditBytes += TURN_BYTES;
    for (const [request, bytes] of this.#complete) {
      if (this.#creditBytes <= (staysBusy ? bytes : 0)) break;
      this.#creditBytes = Math.max(this.#creditBytes - bytes - framesBytes, 0);
      this.remove(request);
      request.startRequest();
    }
    if (this.#complete.size === 0) this.#creditBytes = 0;
    this.#awaitsTurn = false;
    this.#update(true);
  }

  #count(bytes: number): void {
    this.#completeBytes += bytes;
    this.#admission.waiting.add(bytes);
  }

  #update(isTurn = false): void {
    if (this.#withoutWindow.size > 0) this.#grant(isTurn);
    const isStuck = this.#withoutWindow.size > 0 && this.#granted.size === 0;
    if (!this.#awaitsTurn && (isStuck || this.#complete.size > 0)) {
      this.#awaitsTurn = true;
      this.#admission.turns.wait(this, this.#usage);
    }
    const { initialWindowBytes } = this.#host.limits;
    const bytes = this.#completeBytes + this.#withoutWindow.size * initialWindowBytes;
    this.#isNarrow = bytes > (this.#isNarrow ? 0 : BACKLOG_BYTES);
    const usual = this.#admission.wide.has(this) ? WIDE_WINDOW_BYTES : initialWindowBytes;
    this.#host.setInitialWindow(
      this.#isNarrow ? Math.min(NARROW_WINDOW_BYTES, initialWindowBytes) : usual,
    );
  }

  /** A connection's first grant does not depend on the others, whose clients may never send. */
  #grant(isTurn: boolean): void {
    const admission = this.#admission;
    const hasMemory = admission.waiting.total <= admission.waitingBytesMax / 2;
    for (const [request, bytes] of this.#withoutWindow) {
      const fits = hasMemory && admission.grantedBytes + bytes <= admission.grantedBytesMax;
      if (!fits && !(this.#granted.size === 0 && (hasMemory || isTurn))) return;
      this.#withoutWindow.delete(request);
      this.#granted.set(request, bytes);
      admission.grantedBytes += bytes;
      this.#host.widen(request);
    }
  }
}
