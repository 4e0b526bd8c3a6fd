// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import { encodeSettings } from "../../api/http2/encode.ts";
import {
  ErrorCode,
  FRAME_HEADER_BYTES,
  FRAME_RST_STREAM,
  FRAME_SETTINGS,
  FRAME_WINDOW_UPDATE,
  SETTING_INITIAL_WINDOW_SIZE,
  WINDOW_BYTES_DEFAULT,
} from "../../api/http2/frames.ts";
import { EMPTY_BUFFER } from "../../base/bytes.ts";
import { type HttpHandler, localAddressOf } from "../net/index.ts";
import type { DeadlineWheel } from "./deadline-wheel.ts";
import type { HeldBytes } from "./held-bytes.ts";
import { HttpStream } from "./http-stream.ts";
import type { Usage } from "./intake.ts";
import { type H2Limits, REQUEST_RESERVE_SHARE } from "./limits.ts";
import { MessageStream } from "./message-stream.ts";
import type { Output } from "./output.ts";
import type { RequestHead } from "./request-head.ts";
import { type Admission, type QueueHost, RequestQueue } from "./request-queue.ts";
import type { Sender } from "./sender.ts";
import type { OpenStream, StreamHost } from "./server-stream.ts";
import { UnaryStream } from "./unary-stream.ts";

/** Slots for finding streams without hashing; a power of two. */
const SLOTS = 64;

/** The interface for a table besides its output and sender. */
export interface StreamTableContext {
  readonly limits: H2Limits;
  readonly wheel: DeadlineWheel;
  readonly socket: Socket;
  readonly admission: Admission;
  readonly usage: Usage;
  nowMs(): number;
  readonly peerAddress: string;
  readonly certificateName: string | undefined;
  streamOpened(path: string): void;
  /** `left` streams are still open on the connection. */
  streamClosed(left: number): void;
}

/** With more bytes of incomplete messages, a connection's large requests must ask for their windows. */
const WIDE_ASSEMBLY_BYTES_MAX = 8 * 1024 * 1024;

/** The open streams of a connection, from their headers to the last frame of their response. */
export class StreamTable implements StreamHost, QueueHost<OpenStream> {
  readonly sender: Sender;
  readonly requests: RequestQueue<OpenStream>;
  readonly limits: H2Limits;
  readonly peerAddress: string;
  readonly certificateName: string | undefined;
  disablesPush = false;
  readonly #output: Output;
  readonly held: HeldBytes;
  readonly #context: StreamTableContext;
  readonly #streams = new StreamIndex<OpenStream>();
  #initialSendWindow = WINDOW_BYTES_DEFAULT;
  /** What SETTINGS have added to all windows; negative while they are narrow. */
  #addedBytes = 0;
  /** The most that they have ever added. A stream may exceed its `receiveWindow` by it: data may be in flight. */
  toleratedBytes = 0;
  #assemblyBytes = 0;
  /** Calls that have left the connection while their handler was still working. */
  #workingOn = 0;

  constructor(output: Output, sender: Sender, held: HeldBytes, context: StreamTableContext) {
    this.#output = output;
    this.held = held;
    this.sender = sender;
    this.#context = context;
    this.limits = context.limits;
    this.requests = new RequestQueue(this, context.admission, context.usage);
    this.peerAddress = context.peerAddress;
    this.certificateName = context.certificateName;
  }

  get localAddress(): string | undefined {
    return localAddressOf(this.#context.socket);
  }

  nowMs(): number {
    return this.#context.nowMs();
  }

  get size(): number {
    return this.#streams.size;
  }

  get(id: number): OpenStream | undefined {
    return this.#streams.get(id);
  }

  /**
   * True if a further stream has to be refused. A cancelled call counts until its work has ended,
   * so that opening and resetting streams cannot cause more work.
   */
  isFullFor(head: RequestHead): boolean {
    const { limits, sender } = this;
    return (
      this.#streams.size + this.#workingOn >= limits.maxConcurrentStreams ||
      (head.largeBytes > 0 && this.held.total + head.largeBytes > limits.heldBytesMax) ||
      sender.queuedBytes > limits.connectionQueueBytesMax ||
      (sender.queuedBytes > limits.streamQueueBytesHigh && this.held.total > limits.heldBytesMax)
    );
  }

  /** Opens a stream for an accepted request; `endStream`: nothing follows its headers. */
  open(id: number, endStream: boolean, head: RequestHead, nowMs: number): void {
    const { entry, timeoutMs } = head;
    if (entry === undefined) return;
    const { method, counters } = entry;
    const deadlineMs = timeoutMs < 0 ? undefined : nowMs + timeoutMs;
    const window = this.#initialSendWindow;
    const stream =
      method.kind === "unary"
        ? new UnaryStream(this, id, head, counters, deadlineMs, window, method.handler)
        : new MessageStream(this, id, head, counters, deadlineMs, window);
    this.#streams.add(stream);
    this.held.add(head.largeBytes);
    this.#context.streamOpened(head.path);
    stream.clientDone = endStream;
    if (timeoutMs === 0) {
      stream.deadlineReached();
      return;
    }
    if (timeoutMs > 0) this.#context.wheel.add(stream, nowMs);
    if (method.kind === "stream" && stream instanceof MessageStream) stream.open(method.handler);
    if (endStream && !stream.ended) stream.receive(EMPTY_BUFFER, 0, 0);
  }

  /** Opens a stream for a plain HTTP request. */
  openHttp(id: number, endStream: boolean, head: RequestHead, handler: HttpHandler): void {
    const stream = new HttpStream(
      this,
      id,
      head,
      this.#initialSendWindow,
      this.#context.socket,
      handler,
    );
    this.#streams.add(stream);
    this.held.add(head.largeBytes);
    this.#context.streamOpened(head.path);
    stream.clientDone = endStream;
    if (endStream) stream.receive(EMPTY_BUFFER, 0, 0);
    if (stream.hasLeft) return;
    if (this.requests.mustWait(head.path, undefined)) this.requests.add(stream, stream.earlyBytes);
    else stream.startRequest();
  }

  /** The response is sent. If the client is still sending, it is told to stop. */
  streamDone(stream: OpenStream): void {
    if (!stream.clientDone) this.#output.number(FRAME_RST_STREAM, stream.id, ErrorCode.noError);
    this.#remove(stream);
  }

  /** Ends a stream because of the client's error. */
  reset(stream: OpenStream, code: ErrorCode): void {
    this.#output.number(FRAME_RST_STREAM, stream.id, code);
    this.cancel(stream);
  }

  /** The client has cancelled the stream. */
  cancel(stream: OpenStream): void {
    this.#remove(stream);
    stream.cancel("cancelled");
  }

  /** The connection has ended. */
  cancelAll(): void {
    for (const stream of this.#streams.all()) {
      if (this.#streams.get(stream.id) !== stream) continue;
      this.#remove(stream);
      stream.cancel("connection-closed");
    }
  }

  #remove(stream: OpenStream): void {
    if (!this.#streams.delete(stream)) return;
    stream.hasLeft = true;
    this.requests.remove(stream);
    if (stream.isWorking) this.#workingOn++;
    else this.held.add(-stream.headBytes);
    if (stream.wheelSlot >= 0) this.#context.wheel.remove(stream);
    this.#context.streamClosed(this.#streams.size);
  }

  workEnded(stream: OpenStream): void {
    this.#workingOn--;
    this.held.add(-stream.headBytes);
  }

  /** The client changed the initial window of its streams; false if one overflows. */
  changeInitialWindow(bytes: number): boolean {
    const change = bytes - this.#initialSendWindow;
    if (change === 0) return true;
    this.#initialSendWindow = bytes;
    for (const stream of this.#streams.all()) {
      if (!this.sender.widen(stream, change)) return false;
    }
    return true;
  }

  consumed(stream: OpenStream, bytes: number): void {
    stream.unacknowledged += bytes;
    if (stream.clientDone) return;
    if (stream.unacknowledged < (this.#windowOf(stream) + this.#addedBytes) / 2) return;
    if (stream.isWidened || stream.announcedBytes === undefined) this.widen(stream);
    else this.requests.requestWindow(stream, stream.announcedBytes, this.#hasFewIncomplete);
  }

  get #hasFewIncomplete(): boolean {
    return this.#assemblyBytes <= WIDE_ASSEMBLY_BYTES_MAX;
  }

  #windowOf({ isWidened }: OpenStream): number {
    return isWidened ? this.limits.streamWindowBytes : this.limits.initialWindowBytes;
  }

  widen(stream: OpenStream): void {
    const bytes = stream.unacknowledged + this.limits.streamWindowBytes - this.#windowOf(stream);
    this.#output.number(FRAME_WINDOW_UPDATE, stream.id, bytes);
    stream.receiveWindow += bytes;
    stream.unacknowledged = 0;
    stream.isWidened = true;
  }

  setInitialWindow(window: number): void {
    const before = this.#addedBytes;
    this.#addedBytes = window - this.limits.initialWindowBytes;
    if (this.#addedBytes === before) return;
    this.toleratedBytes = Math.max(this.toleratedBytes, this.#addedBytes);
    const settings = encodeSettings([SETTING_INITIAL_WINDOW_SIZE, window]);
    this.#output.frame(FRAME_SETTINGS, 0, 0, settings.subarray(FRAME_HEADER_BYTES));
    // This has closed the windows of open streams that have carried some requests.
    if (this.#addedBytes < before)
      for (const stream of this.#streams.all()) this.consumed(stream, 0);
  }

  assemblyGrew(bytes: number): boolean {
    const { assemblyBytesMax, heldBytesMax, maxReceiveBytes } = this.limits;
    const own = this.#assemblyBytes + bytes;
    // Responses that others do not read must not stop a connection that sends one request at a time.
    const reserve = own <= maxReceiveBytes ? heldBytesMax * REQUEST_RESERVE_SHARE : 0;
    const isTooMuch = own > assemblyBytesMax || this.held.total + bytes > heldBytesMax + reserve;
    if (bytes > 0 && isTooMuch) return false;
    this.#assemblyBytes += bytes;
    this.held.add(bytes);
    if (!this.#hasFewIncomplete) this.requests.endWideWindows();
    return true;
  }
}

/**
 * Finds entries by stream ID. Clients number their streams 1, 3, 5 and so on and have few open at
 * once, so most have their own slot in a small ring; the others go into a map.
 */
export class StreamIndex<Item extends { readonly id: number }> {
  readonly #slots = new Array<Item | undefined>(SLOTS).fill(undefined);
  readonly #others = new Map<number, Item>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(id: number): Item | undefined {
    const item = this.#slots[(id >>> 1) & (SLOTS - 1)];
    if (item !== undefined && item.id === id) return item;
    return this.#others.size === 0 ? undefined : this.#others.get(id);
  }

  /** Adds an item whose ID is not in the index. */
  add(item: Item): void {
    this.#size++;
    const slot = (item.id >>> 1) & (SLOTS - 1);
    if (this.#slots[slot] === undefined) this.#slots[slot] = item;
    else this.#others.set(item.id, item);
  }

  /** Removes an item; false if it is not in the index. */
  delete(item: Item): boolean {
    const slot = (item.id >>> 1) & (SLOTS - 1);
    if (this.#slots[slot] === item) this.#slots[slot] = undefined;
    else if (!this.#others.delete(item.id)) return false;
    this.#size--;
    return true;
  }

  /** All current items. */
  all(): Item[] {
    return [...this.#slots.filter((item) => item !== undefined), ...this.#others.values()];
  }
}
