// SPDX-License-Identifier: Apache-2.0

import {
  WatchCreateRequest_FilterType as FilterType,
  type WatchCreateRequest,
  WatchRequest,
} from "../../../api/gen/etcdserverpb.ts";
import { GrpcCode, type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import { POSITION_WATCH_ID, WANTS_POSITION } from "../../../api/watch-position.ts";
import { bytesIn, EMPTY_BYTES } from "../../../base/bytes.ts";
import { NOBODY } from "../../../core/apply/index.ts";
import type {
  HubStream,
  WatchDelivery,
  WatchHub,
  WatchRange,
  WatchRefusal,
  WatchSink,
} from "../../../core/mvcc/watch/index.ts";
import type { StreamCall } from "../../h2/index.ts";
import type { Access } from "../auth/access.ts";
import { refusalStatus } from "../error-status.ts";
import { malformedMessage } from "../malformed.ts";
import type { WatchControl, WatchEncoder } from "./watch-encoding.ts";

/** Size of the `fragment` field of a response that has it set. */
const FRAGMENT_FLAG_BYTES = 2;

/** The part of a gRPC stream that the watch service needs. */
export interface WatchCall {
  /** Copies the message; after `false`, wait for `onDrain` before the next one. */
  write(message: Uint8Array): boolean;
  /** See `StreamCall`. */
  readonly writeShared?: StreamCall["writeShared"];
  readonly lend?: StreamCall["lend"];
  /** Bytes taken and not yet sent. */
  readonly bufferedBytes: number;
  fail(code: number, message: string): void;
  /** Stops `onMessage`. */
  pause(): void;
  /** Resumes; messages that arrived meanwhile may be delivered before this returns. */
  resume(): void;
  readonly metadata: { get(name: string): string | undefined };
  readonly peerAddress?: string;
  readonly certificateName?: string | undefined;
}

/** Checks read permission when a watcher begins, and before it gets events. */
export interface WatchAccess
  extends Pick<Access, "isEnabled" | "revision" | "range" | "caller" | "again" | "stillReads"> {}

/** Runs a function once, later; returns a function that cancels it. */
export type StartTimer = (delayMs: number, fire: () => void) => () => void;

/** Called with the time spent on sending, and for broken streams. */
export interface StreamObserver {
  nowMs(): number;
  /** An answer to a request of the client was sent. */
  controlSent(tookMs: number): void;
  /** The stream's watchers that need progress responses were handled. */
  progressed(tookMs: number): void;
  /** The client sent an unreadable message. */
  receiveFailed(): void;
  /** A watcher was canceled, because the events of this revision exceed the limit. */
  revisionTooLarge(revision: number, bytesMax: number, peerAddress: string | undefined): void;
  /** A watcher was rejected for lack of memory, on a stream that has so many. */
  tooManyWatchers(watcherCount: number, peerAddress: string | undefined): void;
  /** A watcher was canceled at a corrupt or unreadable page. Rethrows any other error. */
  readFailed(error: unknown): void;
}

/** The memory for the responses to all clients. */
export interface ResponseMemory {
  readonly bytesMax: number;
  /** The part that the responses for large revisions may fill; all by default. */
  readonly longBytesMax?: number;
  freeBytes(): number;
}

/** The common parts of all streams of the service. */
export interface SessionContext {
  readonly hub: WatchHub;
  readonly encoder: WatchEncoder;
  readonly access: WatchAccess;
  readonly memory: ResponseMemory;
  readonly startTimer: StartTimer;
  readonly observer: StreamObserver;
  /** Chosen again for each stream. */
  readonly progressIntervalMs: () => number;
  /** A response at or above this size is split for watchers that asked for it. */
  readonly fragmentBytes: number;
  /** The hub may have work. */
  readonly wake: () => void;
  readonly onClosed: (session: ServerWatchSession) => void;
}

/**
 * Below this many unsent bytes a stream takes the next response even if the endpoint asks to wait.
 * So a stream holds at most the larger of this and the endpoint's own limit, plus one response;
 * later events stay in the store until the stream has drained.
 */
export const STREAM_BUFFER_BYTES_MAX = 1024 * 1024;

/** A stream may hold this much however little memory is left. */
const RESERVED_BYTES = 32 * 1024;
/** How often a stream that waits for memory checks for it. */
const ROOM_CHECK_MS = 50;
/** A longer response is sent from the memory of its events, without a copy. */
const LENT_BYTES_MIN = 4 * 1024 * 1024;

/** Longer events, and messages of at most so many, are worth being passed on once for all. */
const SHARED_BYTES_MIN = 256;
const EVENTS_SHARED_MAX = 64;
const isLong = ({ length }: Uint8Array): boolean => length >= SHARED_BYTES_MIN;

/**
 * Answers to requests that wait on a full stream. Beyond it no further request is read until the
 * stream has drained, which slows down the client.
 */
export const STREAM_CONTROL_BYTES_MAX = 64 * 1024;

/** The rest of a response that did not fit completely. */
interface UnsentFragments {
  readonly watchId: bigint;
  readonly revision: number;
  readonly pieces: (readonly Uint8Array[])[];
  next: number;
}

const NO_WATCH_ID = -1n;
/** The meaning of an empty key. */
const LOWEST_KEY = Uint8Array.of(0);
/** The range end that means no end. */
const OPEN_END = Uint8Array.of(0);

const REFUSAL_REASONS: Readonly<Record<WatchRefusal, string>> = {
  compacted: rpcErrors.compacted.message,
  "empty-range": "mvcc: watcher range is empty",
  "duplicate-id": "mvcc: duplicate watch ID provided on the WatchStream",
  "stream-full": "etcdserver: too many watchers on the stream",
  "member-full": "etcdserver: too many watchers on the member",
};

/** One `Watch` stream of one client: its requests in, its watchers' responses out. */
export class ServerWatchSession implements WatchSink {
  readonly call: WatchCall;
  readonly #context: SessionContext;
  readonly #stream: HubStream;
  /** The caller that created the last watcher. A token may expire before its stream ends. */
  #caller = NOBODY;
  /** The watchers that the caller may read with the users and roles of `#permittedRevision`. */
  #permitted = new WeakSet<object>();
  #permittedRevision = 0;
  #closed = false;
  #stopTimer: (() => void) | undefined;
  #stopAwaitingRoom: (() => void) | undefined;
  /** Nothing may be sent between the fragments of a response. */
  #unsent: UnsentFragments | undefined;
  /** Control responses that wait for the last fragment. */
  #heldControls: Uint8Array[] = [];
  /** Bytes of control responses since the stream last had room. */
  #controlBytes = 0;
  #paused = false;

  constructor(call: WatchCall, context: SessionContext) {
    this.call = call;
    this.#context = context;
    this.#stream = context.hub.openStream(this);
  }

  onMessage(message: Uint8Array): void {
    if (this.#closed) return;
    let request: WatchRequest;
    try {
      request = WatchRequest.decode(message);
    } catch (error) {
      const refusal = malformedMessage(error);
      this.#context.observer.receiveFailed();
      this.fail(refusal);
      return;
    }
    if (request.createRequest !== undefined) this.#create(request.createRequest);
    else if (request.cancelRequest !== undefined) this.#cancel(request.cancelRequest.watchId);
    else if (request.progressRequest !== undefined) {
      this.#context.hub.requestProgress(this.#stream);
    }
    // An unknown kind of request is ignored: a newer client keeps its stream.
  }

  /** A client that has closed its side still gets events. */
  onHalfClose(): void {}

  onCancel(): void {
    this.#close();
  }

  onDrain(): void {
    if (this.#closed) return;
    if (!this.#writeUnsent()) return;
    this.#stopAwaitingRoom?.();
    this.#controlBytes = 0;
    const held = this.#heldControls;
    this.#heldControls = [];
    for (const message of held) this.#writeControl(message);
    this.#context.hub.resume(this.#stream);
    this.#context.wake();
    if (!this.#paused) return;
    this.#paused = false;
    this.call.resume();
  }

  /** Returns false if that has to wait until all watchers have caught up. */
  sendPosition(): boolean {
    if (this.#closed || this.call.metadata.get(WANTS_POSITION) === undefined) return true;
    if (this.#stream.laggingCount > 0) return false;
    this.#control({ watchId: POSITION_WATCH_ID });
    return true;
  }

  /** Ends the stream with this status. */
  fail(error: RpcError): void {
    if (this.#closed) return;
    this.#close();
    this.call.fail(error.code, error.message);
  }

  /** Streams that have unsent responses leave half of the memory to other clients. */
  get roomBytes(): number {
    const { memory } = this.#context;
    const { bytesMax, longBytesMax = bytesMax } = memory;
    const { bufferedBytes } = this.call;
    const held = bytesMax - memory.freeBytes();
    const room = (bufferedBytes > RESERVED_BYTES ? bytesMax / 2 : bytesMax) - held;
    const longest = Math.max(longBytesMax - held, LENT_BYTES_MIN);
    return Math.max(Math.min(room, longest), RESERVED_BYTES - bufferedBytes);
  }

  awaitRoom(bytes: number): void {
    this.#stopAwaitingRoom?.();
    this.#stopAwaitingRoom = this.#context.startTimer(ROOM_CHECK_MS, () => {
      if (this.roomBytes < bytes) return this.awaitRoom(bytes);
      this.#stopAwaitingRoom = undefined;
      this.#context.hub.resume(this.#stream);
      this.#context.wake();
    });
  }

  deliver(delivery: WatchDelivery): boolean {
    const { encoder, observer } = this.#context;
    const { watchId, revision, compactRevision, events } = delivery;
    if (delivery.readError !== undefined) {
      observer.readFailed(delivery.readError);
      return this.#write(encoder.compacted(watchId, revision, 0, refusalStatus.unreadable.message));
    }
    if (compactRevision > 0) {
      const { exceededBytes: bytesMax } = delivery;
      const reason = bytesMax === undefined ? "" : tooLarge(compactRevision - 1, bytesMax);
      if (bytesMax !== undefined)
        observer.revisionTooLarge(compactRevision - 1, bytesMax, this.call.peerAddress);
      return this.#write(encoder.compacted(watchId, revision, compactRevision, reason));
    }
    const denial = events.length === 0 ? undefined : this.#denial(watchId);
    if (denial !== undefined) {
      this.#cancel(watchId, denial.message);
      return true;
    }
    if (!delivery.fragment || events.length < 2) {
      return this.#writeEvents(watchId, revision, events, false);
    }
    const base = encoder.baseBytes(watchId, revision);
    const pieces = splitFields(events, base, this.#context.fragmentBytes);
    this.#unsent = { watchId, revision, pieces, next: 0 };
    return this.#writeUnsent();
  }

  #denial(watchId: bigint): RpcError | undefined {
    try {
      return this.#mayRead(watchId) ? undefined : rpcErrors.permissionDenied;
    } catch (error) {
      this.#context.observer.readFailed(error);
      return refusalStatus.unreadable;
    }
  }

  /** Checked only when events are due: a permission that is revoked and granted again ends nothing. */
  #mayRead(watchId: bigint): boolean {
    const { access } = this.#context;
    if (!access.isEnabled) return true;
    if (access.revision !== this.#permittedRevision) {
      this.#permittedRevision = access.revision;
      this.#permitted = new WeakSet();
    }
    const watcher = this.#stream.watchers.get(watchId);
    if (watcher === undefined) return false;
    if (this.#permitted.has(watcher)) return true;
    if (this.#caller === NOBODY) this.#caller = access.caller(this.call);
    if (!access.stillReads(access.again(this.#caller), keysOf(watcher.options.range))) return false;
    this.#permitted.add(watcher);
    return true;
  }

  #create(request: WatchCreateRequest): void {
    const { hub, access, observer, wake } = this.#context;
    if (request.startRevision >= 0) {
      const { key, rangeEnd } = request;
      const denied = access.range(this.call, { key: key.length > 0 ? key : LOWEST_KEY, rangeEnd });
      if (denied !== undefined) {
        this.#refuse(`rpc error: code = ${codeName(denied.code)} desc = ${denied.message}`);
        return;
      }
      this.#caller = access.caller(this.call);
    }
    const created = hub.create(this.#stream, {
      id: request.watchId,
      key: request.key,
      rangeEnd: request.rangeEnd,
      startRevision: request.startRevision,
      withoutPuts: request.filters.includes(FilterType.NOPUT),
      withoutDeletes: request.filters.includes(FilterType.NODELETE),
      withPrevious: request.prevKv,
      fragment: request.fragment,
      progressNotify: request.progressNotify,
    });
    if (!created.ok) {
      if (created.refusal === "stream-full" || created.refusal === "member-full")
        observer.tooManyWatchers(this.#stream.watchers.size, this.call.peerAddress);
      this.#refuse(REFUSAL_REASONS[created.refusal]);
      return;
    }
    this.#control({ watchId: created.id, created: true });
    if (request.progressNotify) this.#startProgress();
    wake();
  }

  #refuse(cancelReason: string): void {
    this.#control({ watchId: NO_WATCH_ID, created: true, canceled: true, cancelReason });
  }

  #cancel(watchId: bigint, cancelReason = ""): void {
    if (!this.#context.hub.cancel(this.#stream, watchId)) return;
    this.#control({ watchId, canceled: true, cancelReason });
  }

  /** The timer of the whole stream starts with its first watcher that wants progress. */
  #startProgress(): void {
    if (this.#closed || this.#stopTimer !== undefined) return;
    const intervalMs = this.#context.progressIntervalMs();
    const start = (): void => {
      this.#stopTimer = this.#context.startTimer(intervalMs, () => {
        start();
        const { hub, observer } = this.#context;
        const beganMs = observer.nowMs();
        hub.tickProgress(this.#stream);
        observer.progressed(observer.nowMs() - beganMs);
      });
    };
    start();
  }

  #control(fields: WatchControl): void {
    const { encoder, hub, observer } = this.#context;
    const beganMs = observer.nowMs();
    this.#writeControl(encoder.control(hub.revision, fields));
    observer.controlSent(observer.nowMs() - beganMs);
  }

  #writeControl(message: Uint8Array): void {
    if (this.#closed) return;
    if (this.#unsent !== undefined) this.#heldControls.push(new Uint8Array(message));
    else if (this.#write(message)) return;
    this.#controlBytes += message.length;
    if (this.#paused || this.#controlBytes < STREAM_CONTROL_BYTES_MAX) return;
    this.#paused = true;
    this.call.pause();
  }

  /** Writes fragments while there is room; returns whether there is room after all of them. */
  #writeUnsent(): boolean {
    let room = true;
    while (room) {
      const unsent = this.#unsent;
      if (unsent === undefined) return true;
      const { watchId, revision, pieces } = unsent;
      const piece = pieces[unsent.next++] ?? [];
      const more = unsent.next < pieces.length;
      if (!more) this.#unsent = undefined;
      room = this.#writeEvents(watchId, revision, piece, more);
    }
    return false;
  }

  #writeEvents(
    watchId: bigint,
    revision: number,
    events: readonly Uint8Array[],
    more: boolean,
  ): boolean {
    const { encoder } = this.#context;
    const { call } = this;
    if (call.lend !== undefined && bytesIn(events) >= LENT_BYTES_MIN) {
      const head = Buffer.from(encoder.head(watchId, revision, more));
      return this.#hasRoom(call.lend([[head, ...events]]));
    }
    const { writeShared } = call;
    // A client thread gets a shared event once, and then only a reference. For a small event that saves nothing.
    const isWorthIt = events.length <= EVENTS_SHARED_MAX && events.some(isLong);
    if (writeShared === undefined || !isWorthIt) {
      return this.#write(encoder.events(watchId, revision, events, more));
    }
    return this.#hasRoom(writeShared(encoder.head(watchId, revision, more), events));
  }

  #write(message: Uint8Array): boolean {
    return this.#hasRoom(this.call.write(message));
  }

  #hasRoom(isTaken: boolean): boolean {
    return isTaken || this.call.bufferedBytes < STREAM_BUFFER_BYTES_MAX;
  }

  #close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#stopTimer?.();
    this.#stopAwaitingRoom?.();
    this.#unsent = undefined;
    this.#heldControls = [];
    this.#context.hub.closeStream(this.#stream);
    this.#context.onClosed(this);
  }
}

function tooLarge(revision: number, bytesMax: number): string {
  return (
    `etcdx: the events of revision ${revision} exceed the limit of ${Math.round(bytesMax / 2 ** 20)} ` +
    "MiB for one watch response (see --memory-limit): read the keys again, and watch from there"
  );
}

/** A watched range in the form used by requests. */
function keysOf({ start, end, single }: WatchRange): { key: Uint8Array; rangeEnd: Uint8Array } {
  return { key: start, rangeEnd: single ? EMPTY_BYTES : (end ?? OPEN_END) };
}

/** The code as Go's gRPC library spells it. */
function codeName(code: number): string {
  for (const [name, value] of Object.entries(GrpcCode)) {
    if (value === code) return `${name.charAt(0).toUpperCase()}${name.slice(1)}`;
  }
  return `Code(${code})`;
}

/**
 * Splits the `events` fields of a response into fragments: a response at or above `bytesMax` is
 * cut so that each piece stays below it, except where one event alone is larger.
 *
 * @param fields encoded fields, in order
 * @param baseBytes size of the response without them
 */
export function splitFields(
  fields: readonly Uint8Array[],
  baseBytes: number,
  bytesMax: number,
): (readonly Uint8Array[])[] {
  let total = baseBytes;
  for (const field of fields) total += field.length;
  if (total < bytesMax || fields.length < 2) return [fields];
  const pieces: (readonly Uint8Array[])[] = [];
  let start = 0;
  let size = baseBytes + FRAGMENT_FLAG_BYTES;
  fields.forEach((field, index) => {
    if (index > start && size + field.length >= bytesMax) {
      pieces.push(fields.slice(start, index));
      start = index;
      size = baseBytes + FRAGMENT_FLAG_BYTES;
    }
    size += field.length;
  });
  pieces.push(fields.slice(start));
  return pieces;
}
